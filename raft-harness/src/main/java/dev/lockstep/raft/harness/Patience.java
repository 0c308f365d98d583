package dev.lockstep.raft.harness;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Polls for a condition instead of sleeping for a fixed time. Timeouts are generous, so that a slow machine does not fail a test.
 */
public final class Patience {
    /**
     * Long enough for one event on a busy machine.
     */
    public static final Duration DEFAULT = Duration.ofSeconds(60);

    private static final long PAUSE_MILLIS = 20;

    private Patience() {}

    /**
     * Polls for a value.
     */
    @FunctionalInterface
    public interface Question<T> {
        /**
         * Returns the value, or null if it is not available yet.
         */
        @Nullable T ask() throws InterruptedException;
    }

    /**
     * A condition to wait for.
     */
    @FunctionalInterface
    public interface Condition {
        boolean holds() throws InterruptedException;
    }

    /**
     * Returns the first non-null value.
     * @param missing supplies the failure message
     * @throws AssertionError on timeout
     */
    public static <T> T await(Duration patience, Supplier<String> missing, Question<T> question)
            throws InterruptedException {
        long endNanos = System.nanoTime() + patience.toNanos();
        while (true) {
            T answer = question.ask();
            if (answer != null) {
                return answer;
            }
            if (System.nanoTime() - endNanos >= 0) {
                throw new AssertionError("timed out after " + patience.toSeconds() + " s: " + missing.get());
            }
            Thread.sleep(PAUSE_MILLIS);
        }
    }

    /**
     * Waits until the condition holds.
     * @throws AssertionError if it does not hold within {@link #DEFAULT}
     */
    public static void until(Supplier<String> missing, Condition condition)
            throws InterruptedException {
        await(DEFAULT, missing, () -> condition.holds() ? Boolean.TRUE : null);
    }
}
