package dev.lockstep.raft.rocksdb;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The keys from {@code from} up to but excluding {@code to}, which is null if there is no end. */
@SuppressWarnings("ArrayRecordComponent") // RocksDB takes arrays, and ranges are never compared
record KeyRange(byte[] from, byte @Nullable [] to) {
    static final KeyRange ALL = new KeyRange(new byte[0], null);

    static KeyRange startingWith(byte[] prefix) {
        for (int last = prefix.length - 1; last >= 0; last--) {
            if (prefix[last] != (byte) 0xff) {
                byte[] end = Arrays.copyOf(prefix, last + 1);
                end[last]++;
                return new KeyRange(prefix, end);
            }
        }
        return new KeyRange(prefix, null);
    }

    boolean isEmpty() {
        return !contains(from);
    }

    boolean contains(byte[] key) {
        return Arrays.compareUnsigned(from, key) <= 0
                && (to == null || Arrays.compareUnsigned(key, to) < 0);
    }

    KeyRange intersect(KeyRange other) {
        return new KeyRange(
                Arrays.compareUnsigned(from, other.from) >= 0 ? from : other.from,
                to == null || (other.to != null && Arrays.compareUnsigned(other.to, to) < 0)
                        ? other.to
                        : to);
    }

    /** Returns the part that a scan has yet to visit after a key. */
    KeyRange after(byte[] key, boolean descending) {
        return descending ? new KeyRange(from, key) : new KeyRange(successor(key), to);
    }

    /** Returns the part that a scan visits before it reaches a range within this one. */
    KeyRange before(KeyRange part, boolean descending) {
        if (!descending) {
            return new KeyRange(from, part.from);
        }
        return part.to == null ? new KeyRange(from, from) : new KeyRange(part.to, to);
    }

    /** Returns whether the ranges overlap, or one ends where the other starts. */
    boolean touches(KeyRange other) {
        return (to == null || Arrays.compareUnsigned(other.from, to) <= 0)
                && (other.to == null || Arrays.compareUnsigned(from, other.to) <= 0);
    }

    /** Returns the smallest range that contains both. */
    KeyRange span(KeyRange other) {
        return new KeyRange(
                Arrays.compareUnsigned(from, other.from) <= 0 ? from : other.from,
                to == null || (other.to != null && Arrays.compareUnsigned(other.to, to) < 0)
                        ? to
                        : other.to);
    }

    /** Returns the lowest key after the given one. */
    static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }
}
