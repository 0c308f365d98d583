package dev.lockstep.raft.storage.index;

import dev.lockstep.raft.storage.format.RecordLocation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The locations of consecutive entries, on the heap or in the {@link IndexFile}. */
final class IndexPage {
    private static final long[] NO_PLACES = {};
    private static final int[] NO_LENGTHS = {};

    private long[] places;
    private int[] lengths;

    /** The page's copy in the file, or null if it has none that is current. */
    private IndexFile.@Nullable Slot slot;

    /** The runs of a page that has a slot, so that scans and compaction need not read it. */
    private List<Run> summary = List.of();

    /** Whether the page counts against the host's share of the heap. */
    private boolean reserved;

    /** Consecutive entries in one segment, starting at an offset in the page. */
    record Run(int first, int entries, long segment, long bytes) {}

    /** Creates a page that grows on demand beyond the given number of entries. */
    IndexPage(int capacity) {
        places = new long[capacity];
        lengths = new int[capacity];
    }

    boolean isEvicted() {
        return slot != null && places.length == 0;
    }

    long place(int at) {
        return places[at];
    }

    int length(int at) {
        return lengths[at];
    }

    void set(int at, long place, int length, IndexFile file) {
        freeSlot(file);
        if (at >= places.length) {
            int capacity = Math.min(IndexFile.PAGE_ENTRIES, Math.max(4, 2 * at));
            places = Arrays.copyOf(places, capacity);
            lengths = Arrays.copyOf(lengths, capacity);
        }
        places[at] = place;
        lengths[at] = length;
    }

    /** Keeps only a range, which moves to the start. */
    void trim(int from, int until, IndexFile file) {
        release(file);
        places = Arrays.copyOfRange(places, from, until);
        lengths = Arrays.copyOfRange(lengths, from, until);
    }

    /** Returns the runs in a range. An evicted page must be loaded unless the range covers it. */
    List<Run> runs(int from, int until) {
        if (slot != null && until - from == IndexFile.PAGE_ENTRIES) {
            return summary;
        }
        List<Run> runs = new ArrayList<>(1);
        for (int at = from; at < until; ) {
            int first = at;
            long segment = RecordLocation.segment(places[at]);
            long bytes = 0;
            for (; at < until && RecordLocation.segment(places[at]) == segment; at++) {
                bytes += lengths[at];
            }
            runs.add(new Run(first, at - first, segment, bytes));
        }
        return runs;
    }

    /** Moves a full page to the file, unless the host's share of the heap has space for it. */
    void evictIfNeeded(IndexFile file) {
        if (slot == null) {
            reserved = reserved || file.reserveHeap();
            if (reserved) {
                return;
            }
            summary = List.copyOf(runs(0, IndexFile.PAGE_ENTRIES));
            slot = file.write(places, lengths);
        }
        if (slot != null) {
            places = NO_PLACES;
            lengths = NO_LENGTHS;
        }
    }

    void load(IndexFile file) {
        if (slot != null) {
            long[] readPlaces = new long[IndexFile.PAGE_ENTRIES];
            int[] readLengths = new int[IndexFile.PAGE_ENTRIES];
            file.read(slot, readPlaces, readLengths);
            places = readPlaces;
            lengths = readLengths;
        }
    }

    /** Returns the page's slot or its share of the heap. */
    void release(IndexFile file) {
        freeSlot(file);
        if (reserved) {
            reserved = false;
            file.releaseHeap();
        }
    }

    private void freeSlot(IndexFile file) {
        if (slot != null) {
            file.free(slot);
            slot = null;
        }
    }

    /** Reads an element, if it is on the heap. Needs no lock. */
    long prefetch(int at) {
        long[] somePlaces = places;
        int[] someLengths = lengths;
        return at < somePlaces.length && at < someLengths.length
                ? somePlaces[at] + someLengths[at]
                : 0;
    }
}
