package dev.lockstep.raft.core.health;

/**
 * Measures how long writes take to become durable, by timing one at a time. Writes have increasing
 * positive numbers and complete in order.
 */
public final class WriteLatency {
    /** A new sample makes up one part in this many of the average. */
    private static final int SMOOTHING = 4;

    /** The write that is being timed, or 0. */
    private long timed;

    private long newest;
    private long startedNanos;
    private long completedNanos = Long.MIN_VALUE;
    private long lastNanos;
    private long averageNanos;

    /** Records a write. A repeated one is not timed, because the original may complete first. */
    public void started(long number, long nowNanos) {
        if (timed == 0 && number > newest) {
            timed = number;
            startedNanos = nowNanos;
        }
        newest = Math.max(newest, number);
    }

    /** Records that all writes up to this one are durable, and returns whether one was timed. */
    public boolean completed(long number, long nowNanos) {
        if (timed == 0 || number < timed) {
            return false;
        }
        lastNanos = nowNanos - startedNanos;
        averageNanos += (lastNanos - averageNanos) / SMOOTHING;
        timed = 0;
        completedNanos = nowNanos;
        return true;
    }

    /** Discards all samples. */
    public void reset() {
        timed = 0;
        completedNanos = Long.MIN_VALUE;
        lastNanos = 0;
        averageNanos = 0;
    }

    long averageNanos() {
        return averageNanos;
    }

    /** Returns a low estimate, which one fast write lowers at once. */
    public long lowNanos() {
        return Math.min(lastNanos, averageNanos);
    }

    /** Returns a high estimate, which one slow or overdue write raises at once. */
    public long highNanos(long nowNanos) {
        long waiting = timed == 0 ? 0 : nowNanos - startedNanos;
        return Math.max(waiting, Math.max(lastNanos, averageNanos));
    }

    /** Returns whether a timed write completed at or after the given time. */
    public boolean isMeasuredSince(long nanos) {
        return completedNanos >= nanos;
    }
}
