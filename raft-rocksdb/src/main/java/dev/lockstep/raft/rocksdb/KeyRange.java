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
        return descending
                ? new KeyRange(from, key)
                : new KeyRange(Arrays.copyOf(key, key.length + 1), to);
    }
}
