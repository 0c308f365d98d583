package dev.lockstep.raft.core;

/**
 * Estimates how long to wait for a follower's response before retransmitting, so that a busy follower is not given more load. As in TCP (RFC 6298), a response to a retransmission is not sampled, and the timeout doubles until there is a valid sample.
 */
final class AnswerTime {
    private static final int MOST_DOUBLINGS = 3;

    /**
     * A decaying maximum of recent response times.
     */
    private long longestNanos;

    /**
     * When the current wait began; valid while {@code isAwaited}.
     */
    private long askedNanos;

    private boolean isAwaited;
    private boolean wasAskedAgain;
    private int doublings;

    /**
     * Starts a sample unless one is running.
     */
    void asked(long nowNanos) {
        if (!isAwaited) {
            isAwaited = true;
            askedNanos = nowNanos;
        }
    }

    void askedAgain() {
        wasAskedAgain = true;
        doublings = Math.min(doublings + 1, MOST_DOUBLINGS);
    }

    /**
     * Discards the running sample: nothing is in flight any more.
     */
    void forget() {
        isAwaited = false;
    }

    /**
     * Discards the estimate, because the peer may have restarted.
     */
    void beginAnew() {
        longestNanos = 0;
        isAwaited = false;
        wasAskedAgain = false;
        doublings = 0;
    }

    /**
     * Records a response.
     * @param awaitsMore whether more messages are in flight
     */
    void answered(long nowNanos, boolean awaitsMore) {
        if (isAwaited && !wasAskedAgain) {
            longestNanos = Math.max(nowNanos - askedNanos, longestNanos - longestNanos / 8);
            doublings = 0;
        }
        wasAskedAgain = false;
        isAwaited = awaitsMore;
        askedNanos = nowNanos;
    }

    /**
     * Returns how long to wait for a response.
     * @param leastNanos the timeout for a follower that responds immediately
     */
    long patienceNanos(long leastNanos) {
        long usual = Math.max(leastNanos, 2 * longestNanos);
        return Math.min(usual << doublings, leastNanos << MOST_DOUBLINGS);
    }
}
