package dev.lockstep.raft.core.health;

/** Measures how long a queue of requests has made no progress. Requests complete in order. */
public final class StallTimer {
    private int outstanding;
    private long sinceNanos;
    private long lastNanos;

    public void started(long nowNanos) {
        if (outstanding == 0) {
            sinceNanos = nowNanos;
        }
        outstanding++;
        lastNanos = nowNanos;
    }

    public void completed(long nowNanos) {
        outstanding = Math.max(0, outstanding - 1);
        sinceNanos = nowNanos;
    }

    /** Records progress within a request. */
    public void progressed(long nowNanos) {
        sinceNanos = nowNanos;
    }

    /** Restarts the idle time. */
    public void resetIdleTime(long nowNanos) {
        lastNanos = nowNanos;
    }

    /** Discards the outstanding requests, which will never complete. */
    public void forget() {
        outstanding = 0;
    }

    boolean isIdle() {
        return outstanding == 0;
    }

    /** Returns the time without progress, or 0 if no request is outstanding. */
    long nanos(long nowNanos) {
        return outstanding == 0 ? 0 : nowNanos - sinceNanos;
    }

    /** Returns the time since the last request, or 0 if one is outstanding. */
    long idleNanos(long nowNanos) {
        return outstanding > 0 ? 0 : nowNanos - lastNanos;
    }
}
