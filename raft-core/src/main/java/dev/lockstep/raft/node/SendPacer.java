package dev.lockstep.raft.node;

/**
 * Decides when the waiting commands of a {@link SessionRenewal} are sent, and which are refused
 * instead. The group gives each attempt a whole timeout, and does not know how long its command has
 * waited. A command that is sent too late would therefore have an unknown outcome. Not thread-safe.
 *
 * <p>{@code SessionWindowTest} asserts the effect.
 */
final class SendPacer {
    /** A longer gap between results is a pause, such as a failover, which predicts nothing. */
    private static final int SHORT_WAIT_DIVISOR = 10;

    /** Commands are sent once no more than this many attempts are in flight. */
    private int resumeAt = Integer.MAX_VALUE;

    /** Whether the latest attempt has timed out. One command at a time then probes the group. */
    private boolean stalled;

    private long marginNanos;

    /** The latest response time, and how many attempts were in flight when it began. */
    private long responseNanos;

    private int depth = 1;
    private long lastResultNanos;
    private long resumedNanos;

    /** Forgets the attempts so far, because no command waits or the session is new. */
    void reset(long nowNanos) {
        resumeAt = Integer.MAX_VALUE;
        stalled = false;
        marginNanos = 0;
        responseNanos = 0;
        lastResultNanos = nowNanos;
        resumedNanos = nowNanos;
    }

    boolean maySend(int inFlight) {
        if (inFlight > resumeAt) {
            return false;
        }
        resumeAt = stalled ? 0 : Integer.MAX_VALUE;
        return true;
    }

    /** Waits for half of the window, so that the session rarely has to refuse a command. */
    void windowIsFull(int inFlight) {
        resumeAt = inFlight / 2;
    }

    void succeeded(long sentNanos, int depthAtSending, long nowNanos, long timeoutNanos) {
        long shortNanos = timeoutNanos / SHORT_WAIT_DIVISOR;
        if (nowNanos - lastResultNanos > shortNanos) {
            resumedNanos = nowNanos;
        }
        lastResultNanos = nowNanos;
        marginNanos = shortNanos;
        responseNanos = Math.min(nowNanos - sentNanos, nowNanos - resumedNanos);
        depth = Math.max(1, depthAtSending);
        resumeAt = stalled ? Integer.MAX_VALUE : resumeAt;
        stalled = false;
    }

    void timedOut(long timeoutNanos) {
        stalled = true;
        resumeAt = 0;
        marginNanos = timeoutNanos / SHORT_WAIT_DIVISOR;
        responseNanos = 0;
    }

    /** Returns whether the group answers, so that a command is late only because of the load. */
    boolean hasResults() {
        return marginNanos > 0 && !stalled;
    }

    /**
     * Returns the time that a command must have left: as on a leader, a quarter more than expected.
     */
    long neededNanos(int inFlight) {
        return marginNanos + responseNanos / depth * Math.min(depth, inFlight + 1) * 5 / 4;
    }
}
