package dev.lockstep.raft.storage.index;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.storage.format.RecordLocation;
import java.util.List;

/** The entries of one read: those on disk, followed by those still in memory. */
public final class EntrySelection {
    private final long from;
    private final long[] places;
    private final int[] lengths;
    private final List<Entry> tail;

    EntrySelection(long from, long[] places, int[] lengths, List<Entry> tail) {
        this.from = from;
        this.places = places;
        this.lengths = lengths;
        this.tail = tail;
    }

    /** Returns the number of entries to read from disk. */
    int stored() {
        return places.length;
    }

    public long index(int i) {
        return from + i;
    }

    /** Returns whether the entry is known only by position. */
    boolean isLost(int i) {
        return places[i] == RecordLocation.LOST;
    }

    public long segment(int i) {
        return RecordLocation.segment(places[i]);
    }

    /** Returns the record's offset in its segment's data bytes. */
    int dataAt(int i) {
        return RecordLocation.dataAt(places[i]);
    }

    int length(int i) {
        return lengths[i];
    }

    List<Entry> tail() {
        return tail;
    }
}
