package dev.lockstep.raft.harness.process;

import java.io.IOException;
import java.time.Duration;

/** Waits for the operating system, with a timeout that is long enough for a busy machine. */
final class Poll {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long INTERVAL_MILLIS = 10;

    private Poll() {}

    interface Condition {
        boolean holds() throws IOException;
    }

    static void until(String what, Condition condition) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        while (!condition.holds()) {
            if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                throw new IOException(
                        "timed out after " + TIMEOUT.toSeconds() + " s waiting for " + what);
            }
            Thread.sleep(INTERVAL_MILLIS);
        }
    }
}
