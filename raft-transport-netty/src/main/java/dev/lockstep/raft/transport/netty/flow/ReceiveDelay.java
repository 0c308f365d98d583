package dev.lockstep.raft.transport.netty.flow;

/**
 * Measures how long a connection has been delivering nothing but bulk data. That time is long only
 * if the bandwidth fell while a large {@link SendWindow} was in flight, or if the sender has no
 * flow control. Thread-safe.
 */
public final class ReceiveDelay {
    /** Bytes count as flowing across gaps of this length. At 1 Mbit/s, 64 KiB take 524 ms. */
    static final long MAX_GAP_NANOS = 750_000_000;

    private static final long REPORT_INTERVAL_NANOS = 100_000_000;

    private long sinceNanos;
    private long readNanos;
    private long reportedNanos;

    /** A delay that has just ended still counts: one control frame need not be the awaited one. */
    private long endedDelayNanos;

    private long endedNanos;

    public ReceiveDelay(long nowNanos) {
        sinceNanos = nowNanos;
        readNanos = nowNanos;
        reportedNanos = nowNanos;
    }

    /**
     * Records that bytes have arrived.
     *
     * @param control whether they completed a frame of the control lane
     * @return whether to tell the sender that its data is still being read
     */
    public synchronized boolean read(boolean control, long nowNanos) {
        boolean endsBulk =
                control && readNanos != sinceNanos && nowNanos - readNanos <= MAX_GAP_NANOS;
        if (endsBulk && nowNanos - sinceNanos >= recentDelayNanos(nowNanos)) {
            endedDelayNanos = nowNanos - sinceNanos;
            endedNanos = nowNanos;
        }
        if (control || nowNanos - readNanos > MAX_GAP_NANOS) {
            sinceNanos = nowNanos;
            reportedNanos = nowNanos;
        }
        readNanos = nowNanos;
        if (nowNanos - reportedNanos < REPORT_INTERVAL_NANOS) {
            return false;
        }
        reportedNanos = nowNanos;
        return true;
    }

    /** Returns the delay, or 0 if the bytes have stopped flowing. */
    public synchronized long nanos(long nowNanos) {
        return nowNanos - readNanos > MAX_GAP_NANOS
                ? 0
                : Math.max(readNanos - sinceNanos, recentDelayNanos(nowNanos));
    }

    private long recentDelayNanos(long nowNanos) {
        return nowNanos - endedNanos <= MAX_GAP_NANOS ? endedDelayNanos : 0;
    }
}
