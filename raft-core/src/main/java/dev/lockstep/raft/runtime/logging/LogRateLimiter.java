package dev.lockstep.raft.runtime.logging;

import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Limits the rate of log messages about groups. Thousands of groups can change leader or halt at
 * once, and logging must not delay the loop that runs their elections. Thread-safe.
 *
 * <p>{@code StatusPublisherTest} tests this mechanism.
 */
public final class LogRateLimiter {
    public static final int MAX_PER_SECOND = 100;

    private static final Logger LOG = Loggers.of(LogRateLimiter.class);
    private static final String SUPPRESSING =
            "More than "
                    + MAX_PER_SECOND
                    + " log messages about groups in one second; suppressing the rest. 'lockstep"
                    + " status' and listeners still report every fault";
    private static final long SECOND_NANOS = 1_000_000_000;

    private final LongSupplier nanoTime;
    private final Level level;
    private long startNanos;
    private int lines;

    /** Counted apart, so that many warnings hide no halt. */
    private int errors;

    /**
     * Creates a limiter.
     *
     * @param level that of the limited messages, and so of the notice that some are suppressed
     */
    LogRateLimiter(LongSupplier nanoTime, Level level) {
        this.nanoTime = nanoTime;
        this.level = level;
    }

    /** Returns whether a message may be logged, and reports when the first is suppressed. */
    boolean tryAcquire(boolean isError) {
        int line = count(isError);
        if (line == MAX_PER_SECOND + 1) {
            if (level == Level.INFO) {
                LOG.info(SUPPRESSING);
            } else {
                LOG.warn(SUPPRESSING);
            }
        }
        return line <= MAX_PER_SECOND;
    }

    private synchronized int count(boolean isError) {
        long now = nanoTime.getAsLong();
        if (lines + errors == 0 || now - startNanos >= SECOND_NANOS) {
            startNanos = now;
            lines = 0;
            errors = 0;
        }
        return isError ? ++errors : ++lines;
    }
}
