package dev.lockstep.raft.storage.snapshot;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Limits I/O to a number of bytes per second, so that snapshots leave disk bandwidth for the log.
 * Callers wait after each transfer. Thread-safe.
 */
public final class RateLimiter {
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    /** A waiting thread notices a new rate within this time. */
    private static final long MAX_PAUSE_NANOS = NANOS_PER_SECOND;

    private volatile long bytesPerSecond;
    private final LongSupplier nanoTime;
    private final LongConsumer pause;

    /** The time at which the bytes transferred so far are within the rate. */
    private long freeNanos;

    /**
     * @param bytesPerSecond 0 for no limit
     * @param pause sleeps for the given nanoseconds, and may return early
     */
    RateLimiter(long bytesPerSecond, LongSupplier nanoTime, LongConsumer pause) {
        this.bytesPerSecond = bytesPerSecond;
        this.nanoTime = nanoTime;
        this.pause = pause;
        this.freeNanos = nanoTime.getAsLong();
    }

    public static RateLimiter of(long bytesPerSecond) {
        return new RateLimiter(bytesPerSecond, System::nanoTime, LockSupport::parkNanos);
    }

    /**
     * Accounts for a transfer and waits until it is within the rate or the thread is interrupted.
     */
    void throttle(long bytes) {
        long rate = bytesPerSecond;
        if (rate == 0) {
            return;
        }
        long until = reserve(bytes);
        for (long left = until - nanoTime.getAsLong();
                left > 0 && rate == bytesPerSecond && !Thread.currentThread().isInterrupted();
                left = until - nanoTime.getAsLong()) {
            pause.accept(Math.min(left, MAX_PAUSE_NANOS));
        }
    }

    long bytesPerSecond() {
        return bytesPerSecond;
    }

    /** Changes the rate, and cancels the waits that the old rate imposed. */
    synchronized void bytesPerSecond(long rate) {
        if (rate != bytesPerSecond) {
            bytesPerSecond = rate;
            freeNanos = nanoTime.getAsLong();
        }
    }

    private synchronized long reserve(long bytes) {
        long now = nanoTime.getAsLong();
        long from = freeNanos - now < 0 ? now : freeNanos;
        double nanos = bytesPerSecond == 0 ? 0 : (double) bytes * NANOS_PER_SECOND / bytesPerSecond;
        freeNanos = from + (long) nanos;
        return freeNanos;
    }
}
