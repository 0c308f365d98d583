package dev.lockstep.examples.kv.demo;

import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The time limit of a retry loop. */
final class Deadline {
    private final Duration timeout;
    private final long endNanos;

    private Deadline(Duration timeout) {
        this.timeout = timeout;
        this.endNanos = System.nanoTime() + timeout.toNanos();
    }

    static Deadline in(Duration timeout) {
        return new Deadline(timeout);
    }

    /**
     * Checks the deadline.
     *
     * @param missing describes the unmet condition
     * @throws IOException if the deadline has passed
     */
    void check(String missing, @Nullable Exception cause) throws IOException {
        if (System.nanoTime() - endNanos >= 0) {
            String detail = cause == null ? "" : " (" + cause.getMessage() + ")";
            throw new IOException(
                    "timed out after " + timeout.toSeconds() + " s: " + missing + detail, cause);
        }
    }
}
