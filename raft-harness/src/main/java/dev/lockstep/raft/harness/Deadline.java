package dev.lockstep.raft.harness;

import java.time.Duration;

/** Paces a polling loop and ends it after a timeout. */
final class Deadline {
    private static final long POLL_MILLIS = 50;

    private final long endNanos;

    Deadline(Duration timeout) {
        endNanos = System.nanoTime() + timeout.toNanos();
    }

    /** Sleeps briefly and returns true, or returns false if the time is up. */
    boolean awaitRetry() throws InterruptedException {
        if (System.nanoTime() - endNanos >= 0) {
            return false;
        }
        Thread.sleep(POLL_MILLIS);
        return true;
    }
}
