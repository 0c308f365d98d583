package dev.lockstep.raft.runtime.replica;

/**
 * Decides when queued batches start on the apply thread. Waking that thread costs more than
 * applying a small batch, so a busy follower starts batches without a waiting request together. Any
 * other task on the apply queue, such as a query, starts them at once. Confined to the core loop.
 */
final class ApplyHandoff {
    /** A few round trips within a data center. */
    static final long INTERVAL_NANOS = 4_000_000;

    private final Runnable startQueue;
    private long startedIndex;
    private long startedNanos;

    ApplyHandoff(Runnable startQueue) {
        this.startQueue = startQueue;
    }

    /**
     * Starts the queued batches, unless they can wait for a later turn.
     *
     * @param queuedIndex the last index of the queued batches
     * @param awaitedIndex the last index that a request or subscriber awaits
     * @param expectsMore whether the log has uncommitted entries, so that another turn will follow
     */
    void endOfTurn(long queuedIndex, long awaitedIndex, boolean expectsMore, long nowNanos) {
        if (queuedIndex == startedIndex) {
            return;
        }
        long sinceNanos = nowNanos - startedNanos;
        boolean startedRecently = sinceNanos >= 0 && sinceNanos < INTERVAL_NANOS;
        if (awaitedIndex > startedIndex || !expectsMore || !startedRecently) {
            startedIndex = queuedIndex;
            startedNanos = nowNanos;
            startQueue.run();
        }
    }
}
