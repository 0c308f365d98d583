package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.spi.ComparableState.Difference;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Finds the first row in which two stores differ, including their uncommitted changes. */
final class RowDifference {
    private RowDifference() {}

    static @Nullable Difference first(DeclaredTables tables, Batch ours, Batch theirs) {
        Scan left = new Scan(ours, ours.changes(), KeyRange.ALL, false);
        Scan right = new Scan(theirs, theirs.changes(), KeyRange.ALL, false);
        while (true) {
            Row<byte[], byte[]> one = left.next();
            Row<byte[], byte[]> other = right.next();
            if (one == null) {
                return other == null ? null : describe(tables, other.key(), null, other.value());
            }
            if (other == null || Arrays.compareUnsigned(one.key(), other.key()) < 0) {
                return describe(tables, one.key(), one.value(), null);
            }
            if (!Arrays.equals(one.key(), other.key())) {
                return describe(tables, other.key(), null, other.value());
            }
            if (!Arrays.equals(one.value(), other.value())) {
                return describe(tables, one.key(), one.value(), other.value());
            }
        }
    }

    private static Difference describe(
            DeclaredTables tables, byte[] key, byte @Nullable [] value, byte @Nullable [] other) {
        return new Difference(
                RowText.path(tables, key),
                RowText.value(tables, key, value, other),
                RowText.value(tables, key, other, value));
    }
}
