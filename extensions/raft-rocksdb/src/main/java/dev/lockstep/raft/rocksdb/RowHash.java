package dev.lockstep.raft.rocksdb;

import java.util.Collections;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The hash of one row. The state's hash is the sum over its rows, so a write updates it in constant
 * time, and it does not depend on how the state came about. It is stored and compared between
 * releases, so this function must never change.
 */
final class RowHash {
    private RowHash() {}

    static long of(byte[] key, byte @Nullable [] value) {
        return value == null ? 0 : mix(mix(digest(key)) + digest(value));
    }

    /** Reads all rows, and returns the state's hash. */
    static long ofAll(RowSource rows) {
        Scan scan = new Scan(rows, Collections.emptyNavigableMap(), KeyRange.ALL, false);
        long hash = 0;
        for (var row = scan.next(); row != null; row = scan.next()) {
            hash += of(row.key(), row.value());
        }
        return hash;
    }

    private static long digest(byte[] bytes) {
        CRC32C high = new CRC32C();
        CRC32 low = new CRC32();
        high.update(bytes);
        low.update(bytes);
        return (high.getValue() << 32 | low.getValue()) + bytes.length + 1;
    }

    /** SplitMix64's finalizer. Checksums are linear, so differences could cancel without it. */
    static long mix(long value) {
        long mixed = (value ^ value >>> 30) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
        return mixed ^ mixed >>> 31;
    }
}
