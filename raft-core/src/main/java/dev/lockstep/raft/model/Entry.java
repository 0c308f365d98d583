package dev.lockstep.raft.model;

/**
 * An immutable log entry. Its payload is shared by the log cache, the storage and the transport.
 *
 * @param term the term of the leader that created the entry, at least 1
 * @param index the entry's index, at least 1
 * @param kind the entry's type
 * @param timestampMillis the leader's log time at creation, in milliseconds since the Unix epoch,
 *     never less than that of the previous entry. Expiry based on it occurs at the same entry on
 *     every replica
 * @param payload the entry's data; empty for a no-op
 */
public record Entry(long term, long index, EntryKind kind, long timestampMillis, Payload payload) {
    /** The fixed overhead that each entry adds to its payload size in all byte limits. */
    public static final int OVERHEAD_BYTES = 64;

    public Entry {
        if (term < 1 || index < 1) {
            throw new IllegalArgumentException(
                    "an entry needs a term and an index of at least 1: " + term + ":" + index);
        }
    }

    /** Returns this entry's term and index. */
    public LogPosition position() {
        return new LogPosition(term, index);
    }

    /**
     * Returns this entry as a witness stores it: without its payload, unless it is a configuration.
     */
    public Entry forWitness() {
        return kind == EntryKind.CONFIGURATION || kind == EntryKind.POSITION
                ? this
                : new Entry(term, index, EntryKind.POSITION, timestampMillis, Payload.EMPTY);
    }

    /** Returns the size charged for this entry in queues, flow control windows and caches. */
    public int weightBytes() {
        return OVERHEAD_BYTES + payload.size();
    }

    @Override
    public String toString() {
        return kind + "@" + term + ":" + index + (payload.size() == 0 ? "" : payload.toString());
    }
}
