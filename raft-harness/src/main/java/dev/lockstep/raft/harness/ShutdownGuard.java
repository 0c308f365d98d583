package dev.lockstep.raft.harness;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns Ctrl-C into an interrupt of the creating thread, and delays the exit until it is closed.
 */
final class ShutdownGuard implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ShutdownGuard.class);
    private static final long MAX_DELAY_SECONDS = 120;

    private final Thread owner = Thread.currentThread();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread hook = new Thread(this::interruptAndWait, "harness-shutdown");

    ShutdownGuard() {
        Runtime.getRuntime().addShutdownHook(hook);
    }

    private void interruptAndWait() {
        owner.interrupt();
        try {
            if (!closed.await(MAX_DELAY_SECONDS, TimeUnit.SECONDS)) {
                log.warn("The run did not stop in time; check for nodes that are still running");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        closed.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            log.debug("The JVM is already shutting down", e);
        }
    }
}
