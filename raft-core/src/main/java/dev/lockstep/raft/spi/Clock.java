package dev.lockstep.raft.spi;

/**
 * A host's monotonic clock and wall clock. Implementations must be thread-safe.
 *
 * <p>The safety of writes and linearizable reads depends on neither clock. Lease and
 * bounded-staleness reads depend on the rate of the monotonic clock; see {@link ReadLevel}.
 */
public interface Clock {
    /** The system clocks. */
    Clock SYSTEM =
            new Clock() {
                @Override
                public long nanoTime() {
                    return System.nanoTime();
                }

                @Override
                public long wallMillis() {
                    return System.currentTimeMillis();
                }
            };

    /**
     * Returns monotonic time in nanoseconds from an arbitrary origin. Compare values by
     * subtraction.
     */
    long nanoTime();

    /**
     * Returns milliseconds since the Unix epoch. The value may jump. Log time starts from it but
     * does not follow its jumps; a jump invalidates leader leases.
     */
    long wallMillis();
}
