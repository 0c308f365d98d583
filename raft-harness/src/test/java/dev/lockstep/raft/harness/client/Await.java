package dev.lockstep.raft.harness.client;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Polls for a condition instead of sleeping for a fixed time. Timeouts are generous, so that a slow
 * machine does not fail a test.
 */
public final class Await {
    /** Long enough for one event on a busy machine. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

    private static final long PAUSE_MILLIS = 20;

    private Await() {}

    /** Polls for a value. */
    @FunctionalInterface
    public interface Probe<T> {
        /** Returns the value, or null if it is not available yet. */
        @Nullable T poll() throws InterruptedException;
    }

    /** A condition to wait for. */
    @FunctionalInterface
    public interface Condition {
        boolean holds() throws InterruptedException;
    }

    /**
     * Returns the first non-null value.
     *
     * @param missing supplies the failure message
     * @throws AssertionError on timeout
     */
    public static <T> T value(Duration timeout, Supplier<String> missing, Probe<T> probe)
            throws InterruptedException {
        long endNanos = System.nanoTime() + timeout.toNanos();
        while (true) {
            T answer = probe.poll();
            if (answer != null) {
                return answer;
            }
            if (System.nanoTime() - endNanos >= 0) {
                throw new AssertionError(
                        "timed out after " + timeout.toSeconds() + " s: " + missing.get());
            }
            Thread.sleep(PAUSE_MILLIS);
        }
    }

    /**
     * Waits until the condition holds.
     *
     * @throws AssertionError if it does not hold within {@link #DEFAULT_TIMEOUT}
     */
    public static void until(Supplier<String> missing, Condition condition)
            throws InterruptedException {
        value(DEFAULT_TIMEOUT, missing, () -> condition.holds() ? Boolean.TRUE : null);
    }
}
