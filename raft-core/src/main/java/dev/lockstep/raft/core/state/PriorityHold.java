package dev.lockstep.raft.core.state;

/**
 * Suspends a replica's election priority after it gave up leadership because of a broken link. The
 * hold doubles each time, so that a link that flaps does not take leadership back and forth.
 */
final class PriorityHold {
    /** The first hold is the interval between two attempts of a transfer by priority. */
    private static final int FIRST_TIMEOUTS = 4;

    private static final int MAX_TIMEOUTS = 64;

    private int timeouts;
    private long untilNanos;
    private boolean active;

    void start(long nowNanos, long timeoutNanos) {
        boolean repeated = timeouts > 0 && nowNanos - untilNanos < MAX_TIMEOUTS * timeoutNanos;
        timeouts = repeated ? Math.min(2 * timeouts, MAX_TIMEOUTS) : FIRST_TIMEOUTS;
        untilNanos = nowNanos + timeouts * timeoutNanos;
        active = true;
    }

    void endIfDue(long nowNanos) {
        active &= nowNanos - untilNanos < 0;
    }

    boolean isActive() {
        return active;
    }
}
