package dev.lockstep.raft.testkit.sim;

/**
 * Accumulates a 64-bit hash of a run's events, to check that two runs took the same steps. This
 * class is not thread-safe.
 */
public final class TraceHash {
    private long value;
    private long events;

    TraceHash() {}

    void add(long timeNanos, String kind, int owner) {
        value = SeededRandom.mix(value + timeNanos ^ ((long) kind.hashCode() << 20) ^ owner);
        events++;
    }

    /** Adds a detail of the current event to the hash. */
    public void add(long detail) {
        value = SeededRandom.mix(value + detail);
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
}
