package dev.lockstep.raft.core.log;

/**
 * Generates non-decreasing timestamps for a leader's entries. If an earlier leader's clock put the
 * log ahead of this one, time advances at half speed until the clock catches up. Stopping it would
 * block everything that waits for log time to pass.
 */
public final class LogTime {
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int SLOWER = 2;

    /** The log time when log and clock last agreed, or when this leader was elected. */
    private long agreedMillis;

    private long agreedNanos;

    public LogTime(long newestMillis, long nowNanos) {
        agreedMillis = newestMillis;
        agreedNanos = nowNanos;
    }

    /**
     * Returns the timestamp for a new entry.
     *
     * @param newestMillis an upper bound on the timestamps in the log
     */
    public long next(long newestMillis, long wallMillis, long nowNanos) {
        long next = peek(newestMillis, wallMillis, nowNanos);
        if (next == wallMillis) {
            agreedMillis = wallMillis;
            agreedNanos = nowNanos;
        }
        return next;
    }

    /** Returns what {@link #next} would return, without changing any state. */
    public long peek(long newestMillis, long wallMillis, long nowNanos) {
        long slowed = agreedMillis + (nowNanos - agreedNanos) / (SLOWER * NANOS_PER_MILLI);
        return Math.max(wallMillis, Math.max(slowed, newestMillis));
    }
}
