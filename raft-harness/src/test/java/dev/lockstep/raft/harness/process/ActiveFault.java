package dev.lockstep.raft.harness.process;

import dev.lockstep.raft.harness.client.Await;
import java.io.IOException;
import java.time.Duration;

/** A fault that lasts until it is closed. */
final class ActiveFault implements AutoCloseable {
    private final Heal heal;
    private final long beginNanos = System.nanoTime();

    interface Heal {
        void run() throws IOException, InterruptedException;
    }

    ActiveFault(Heal heal) {
        this.heal = heal;
    }

    /** Waits until the fault has lasted for the given time. */
    void awaitLength(Duration length) throws InterruptedException {
        Await.until(
                () -> "the fault has not yet lasted " + length,
                () -> System.nanoTime() - beginNanos >= length.toNanos());
    }

    @Override
    public void close() throws IOException {
        try {
            heal.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
