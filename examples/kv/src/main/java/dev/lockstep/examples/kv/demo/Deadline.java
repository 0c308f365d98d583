package dev.lockstep.examples.kv.demo;

import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The time limit of a retry loop.
 */
final class Deadline {
    private final Duration patience;
    private final long endNanos;

    private Deadline(Duration patience) {
        this.patience = patience;
        this.endNanos = System.nanoTime() + patience.toNanos();
    }

    static Deadline in(Duration patience) {
        return new Deadline(patience);
    }

    /**
     * Checks the deadline.
     * @param missing describes the unmet condition
     * @throws IOException if the deadline has passed
     */
    void check(String missing, @Nullable Exception cause) throws IOException {
        if (System.nanoTime() - endNanos >= 0) {
            String detail = cause == null ? "" : " (" + cause.getMessage() + ")";
            throw new IOException(
                    "timed out after " + patience.toSeconds() + " s: " + missing + detail, cause);
        }
    }
}
