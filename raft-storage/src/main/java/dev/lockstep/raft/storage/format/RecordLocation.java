package dev.lockstep.raft.storage.format;

/**
 * Packs a record's location into a {@code long}, since the index holds millions of them. The upper
 * half is the segment's sequence number; the lower half is the offset in its data bytes, excluding
 * block headers.
 */
public final class RecordLocation {
    /** The location of an entry whose data is lost. Segment numbers start at 1. */
    public static final long LOST = 0;

    private RecordLocation() {}

    public static long of(long segment, int dataAt) {
        assert segment == (int) segment && dataAt >= 0
                : "segment " + segment + ", data byte " + dataAt;
        return segment << Integer.SIZE | dataAt;
    }

    public static long segment(long place) {
        return place >>> Integer.SIZE;
    }

    public static int dataAt(long place) {
        return (int) place;
    }
}
