package dev.lockstep.raft.testkit.engine;

/**
 * Accumulates a 64-bit hash of a run's events, to check that two runs took the same steps. This
 * class is not thread-safe.
 */
public final class TraceHash {
    private long value;
    private long events;

    TraceHash() {}

    void add(long timeNanos, String kind, int owner) {
        value = mix(value + timeNanos ^ ((long) kind.hashCode() << 20) ^ owner);
        events++;
    }

    /** Adds a detail of the current event to the hash. */
    public void add(long detail) {
        value = mix(value + detail);
    }

    /** Returns the hash of all events so far. */
    public long value() {
        return value;
    }

    /** Returns the number of events executed. */
    public long events() {
        return events;
    }

    @Override
    public String toString() {
        return String.format("%016x", value);
    }

    /** The finalizer of SplitMix64. */
    private static long mix(long bits) {
        long z = (bits ^ (bits >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }
}
