package dev.lockstep.raft.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A bounded set of key ranges that hold no row. It may forget any of them. Not thread-safe. */
final class EmptyRanges {
    /** As much as one page of a scan: about 1,500 ranges with short keys. */
    static final int MAX_BYTES = Page.MAX_BYTES;

    /** Two records and the headers of two arrays. */
    private static final int OVERHEAD_BYTES = 96;

    /**
     * Each end has the number of the scan that found it, or 0 if a put made it. The many ranges
     * between new rows are thus forgotten before those that scans have needed.
     */
    private record Gap(KeyRange keys, long fromScan, long toScan) {
        long lastScan() {
            return Math.max(fromScan, toScan);
        }

        int bytes() {
            byte[] to = keys.to();
            return OVERHEAD_BYTES + keys.from().length + (to == null ? 0 : to.length);
        }
    }

    /** In the order of their keys. No two overlap or touch. */
    private final List<Gap> gaps = new ArrayList<>();

    private long bytes;
    private long scans;

    EmptyRanges copy() {
        EmptyRanges copy = new EmptyRanges();
        copy.gaps.addAll(gaps);
        copy.bytes = bytes;
        copy.scans = scans;
        return copy;
    }

    boolean isEmpty() {
        return gaps.isEmpty();
    }

    /** Returns the first empty part that a scan of the range meets, or null if none is known. */
    @Nullable KeyRange firstWithin(KeyRange range, boolean descending) {
        int nearest = lastStartingBefore(descending ? range.to() : range.from());
        for (int i = Math.max(0, nearest); i <= nearest + 1 && i < gaps.size(); i++) {
            KeyRange common = gaps.get(i).keys().intersect(range);
            if (!common.isEmpty()) {
                return common;
            }
        }
        return null;
    }

    /** Adds a range in which a scan has found no row. */
    void add(KeyRange range) {
        scans++;
        merge(new Gap(range, scans, scans));
    }

    void addAll(EmptyRanges other) {
        scans++;
        for (Gap gap : other.gaps) {
            long scan = gap.lastScan() == 0 ? 0 : scans;
            merge(new Gap(gap.keys(), scan, scan));
        }
    }

    /** Splits the range that holds the key of a new row. */
    void onPut(byte[] key) {
        int index = lastStartingBefore(KeyRange.successor(key));
        if (index >= 0 && gaps.get(index).keys().contains(key)) {
            Gap split = remove(index);
            insert(index, new Gap(split.keys().after(key, false), 0, split.toScan()));
            insert(index, new Gap(split.keys().after(key, true), split.fromScan(), 0));
            evict();
        }
    }

    /** Extends the ranges that touch a deleted row. */
    void onDelete(byte[] key) {
        KeyRange row = new KeyRange(key, KeyRange.successor(key));
        int index = lastStartingBefore(key);
        if (touches(index, row) || touches(index + 1, row)) {
            merge(new Gap(row, 0, 0));
        }
    }

    private void merge(Gap added) {
        int index = lastStartingBefore(added.keys().from());
        if (!touches(index, added.keys())) {
            index++;
        }
        Gap merged = added;
        while (touches(index, added.keys())) {
            Gap other = remove(index);
            merged =
                    new Gap(
                            merged.keys().span(other.keys()),
                            Math.max(merged.fromScan(), other.fromScan()),
                            Math.max(merged.toScan(), other.toScan()));
        }
        insert(index, merged);
        evict();
    }

    private boolean touches(int index, KeyRange range) {
        return index >= 0 && index < gaps.size() && gaps.get(index).keys().touches(range);
    }

    /** Returns an index, or -1. A null key comes after all others. */
    private int lastStartingBefore(byte @Nullable [] key) {
        int low = 0;
        int high = gaps.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (key == null || Arrays.compareUnsigned(gaps.get(middle).keys().from(), key) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low - 1;
    }

    private void insert(int index, Gap gap) {
        if (!gap.keys().isEmpty()) {
            gaps.add(index, gap);
            bytes += gap.bytes();
        }
    }

    private Gap remove(int index) {
        Gap gap = gaps.remove(index);
        bytes -= gap.bytes();
        return gap;
    }

    /** Frees half of the capacity at once, which spreads the cost of sorting. */
    private void evict() {
        if (bytes > MAX_BYTES) {
            gaps.sort(Comparator.comparingLong(Gap::lastScan).reversed());
            while (bytes > MAX_BYTES / 2) {
                remove(gaps.size() - 1);
            }
            gaps.sort(Comparator.comparing(gap -> gap.keys().from(), Arrays::compareUnsigned));
        }
    }
}
