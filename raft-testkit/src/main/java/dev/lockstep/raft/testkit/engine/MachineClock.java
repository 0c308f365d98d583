package dev.lockstep.raft.testkit.engine;

import dev.lockstep.raft.spi.Clock;

/**
 * Simulates one machine's clocks. The monotonic clock has an arbitrary origin and may drift; the
 * wall clock may also be skewed and jump. This class is not thread-safe.
 */
public final class MachineClock implements Clock {
    private static final long PARTS = 1_000_000;
    private static final long EPOCH_MILLIS = 1_700_000_000_000L;
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final VirtualTime time;
    private final long originNanos;
    private final long driftPpm;
    private long wallSkewMillis;

    /**
     * Creates a clock.
     *
     * @param originNanos the monotonic clock's initial reading, which may be negative
     * @param driftPpm how much faster than virtual time it runs, in parts per million; negative if
     *     slower
     * @param wallSkewMillis how far ahead the wall clock is
     */
    public MachineClock(VirtualTime time, long originNanos, long driftPpm, long wallSkewMillis) {
        this.time = time;
        this.originNanos = originNanos;
        this.driftPpm = driftPpm;
        this.wallSkewMillis = wallSkewMillis;
    }

    /** Returns a clock without drift or skew. */
    public static MachineClock exact(VirtualTime time) {
        return new MachineClock(time, 0, 0, 0);
    }

    @Override
    public long nanoTime() {
        return at(time.now());
    }

    @Override
    public long wallMillis() {
        return EPOCH_MILLIS + wallSkewMillis + (nanoTime() - originNanos) / NANOS_PER_MILLI;
    }

    /** Moves the wall clock forwards, or backwards if {@code millis} is negative. */
    public void jumpWall(long millis) {
        wallSkewMillis += millis;
    }

    /** Returns the first virtual time at which the monotonic clock reads at least {@code nanos}. */
    long whenShows(long nanos) {
        long local = nanos - originNanos;
        long virtual = Math.floorDiv(local, PARTS + driftPpm) * PARTS;
        virtual += Math.floorMod(local, PARTS + driftPpm) * PARTS / (PARTS + driftPpm);
        while (at(virtual) - nanos < 0) {
            virtual++;
        }
        return virtual;
    }

    private long at(long virtualNanos) {
        // Divide first: years in nanoseconds times a million would overflow.
        return originNanos
                + virtualNanos
                + Math.floorDiv(virtualNanos, PARTS) * driftPpm
                + Math.floorMod(virtualNanos, PARTS) * driftPpm / PARTS;
    }
}
