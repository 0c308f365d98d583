package dev.lockstep.raft.runtime.replica;

import java.time.Duration;

/**
 * Decides when queued batches start on the apply thread. Waking that thread costs more than
 * applying a small batch, so a busy follower starts batches without a waiting request together. Any
 * other task on the apply queue, such as a query, starts them at once. Confined to the core loop.
 */
final class ApplyHandoff {
    /** A few round trips within a data center. */
    static final long INTERVAL_NANOS = 4_000_000;

    /**
     * On a loop with many busy groups, the interval is the election timeout divided by this. The
     * wait counts as a stall, and must stay well below the fifth at which a follower is slow.
     */
    private static final int BUSY_LOOP_DIVISOR = 16;

    private long startedIndex;
    private long startedNanos;

    /**
     * Returns whether the caller must start the queued batches, or they can wait for a later turn.
     *
     * @param queuedIndex the last index of the queued batches
     * @param awaitedIndex the last index that a request or subscriber awaits
     * @param expectsMore whether the log has uncommitted entries, so that another turn will follow
     */
    boolean tryStartBatches(
            long queuedIndex,
            long awaitedIndex,
            boolean expectsMore,
            long intervalNanos,
            long nowNanos) {
        if (queuedIndex == startedIndex) {
            return false;
        }
        long sinceNanos = nowNanos - startedNanos;
        boolean startedRecently = sinceNanos >= 0 && sinceNanos < intervalNanos;
        if (awaitedIndex > startedIndex || !expectsMore || !startedRecently) {
            startedIndex = queuedIndex;
            startedNanos = nowNanos;
            return true;
        }
        return false;
    }

    /** Returns how long batches that nothing awaits may wait after the last start. */
    static long intervalNanos(boolean isLoopBusy, Duration electionTimeout) {
        return isLoopBusy
                ? Math.max(INTERVAL_NANOS, electionTimeout.toNanos() / BUSY_LOOP_DIVISOR)
                : INTERVAL_NANOS;
    }
}
