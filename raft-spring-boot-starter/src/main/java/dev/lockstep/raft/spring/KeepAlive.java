package dev.lockstep.raft.spring;

import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.Environment;

/**
 * Keeps the JVM running until the context closes. A member's transport does that too, but a remote
 * client and a single node have only daemon threads.
 */
final class KeepAlive implements ApplicationListener<ApplicationReadyEvent>, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KeepAlive.class);

    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
    private final Thread thread = new Thread(closed::join, "spring-lockstep-keep-alive");
    private final boolean enabled;

    KeepAlive(Environment environment) {
        enabled = environment.getProperty("spring.main.keep-alive", Boolean.class, true);
        thread.setDaemon(false);
    }

    @Override
    public synchronized void onApplicationEvent(ApplicationReadyEvent event) {
        if (enabled && thread.getState() == Thread.State.NEW) {
            LOG.info(
                    "Running until the context closes. A client or single node that should exit after main needs spring.main.keep-alive=false");
            thread.start();
        }
    }

    boolean holdsJvm() {
        return thread.isAlive() && !thread.isDaemon();
    }

    @Override
    public void close() {
        closed.complete(true);
    }
}
