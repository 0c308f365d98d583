package dev.lockstep.raft.rocksdb;

import java.math.BigInteger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;

/**
 * A bounded choice of a range's rows: the first ones, the last, and some in between. Those are
 * found by bisecting between stored keys, which adapts to keys that share long prefixes.
 *
 * <p>A sample of 1,000,000 small JSON rows in the page cache takes 2.4 ms, so 100 stores take about
 * 0.3 s. Reading all rows of one store takes 0.8 s.
 *
 * @param isComplete whether the range has no other rows
 */
record RowSample(List<Row<byte[], byte[]>> rows, boolean isComplete) {
    static final int FIRST_ROWS = 256;
    private static final int BISECTIONS = 31;

    /** Bounds the first rows, and again the others. */
    static final int MAX_BYTES = 256 << 10;

    static RowSample of(RowSource source, KeyRange range) {
        List<Row<byte[], byte[]>> rows = new ArrayList<>();
        Scan scan = new Scan(source, Collections.emptyNavigableMap(), range, false);
        for (long bytes = 0; rows.size() < FIRST_ROWS && bytes < MAX_BYTES; ) {
            Row<byte[], byte[]> row = scan.next();
            if (row == null) {
                return new RowSample(rows, true);
            }
            rows.add(row);
            bytes += size(row);
        }
        byte[] reached = rows.get(rows.size() - 1).key();
        Queue<KeyRange> gaps = new ArrayDeque<>();
        for (var last : source.page(range.after(reached, false), true, 1)) {
            rows.add(last);
            gaps.add(range.after(reached, false).after(last.key(), true));
        }
        long bytes = 0;
        for (int i = 0; i < BISECTIONS && bytes < MAX_BYTES && !gaps.isEmpty(); i++) {
            KeyRange gap = gaps.remove();
            byte[] middle = middle(gap);
            for (boolean below : new boolean[] {true, false}) {
                KeyRange half =
                        below ? new KeyRange(gap.from(), middle) : new KeyRange(middle, gap.to());
                for (var row : source.page(half, below, 1)) {
                    rows.add(row);
                    bytes += size(row);
                    gaps.add(half.after(row.key(), below));
                }
            }
        }
        return new RowSample(rows, gaps.isEmpty());
    }

    /** Adds the rows with these keys that exist and are not in the sample yet. */
    RowSample withRowsOf(RowSource source, List<byte[]> keys) {
        List<Row<byte[], byte[]>> all = new ArrayList<>(rows);
        Set<byte[]> seen = new TreeSet<>(Arrays::compareUnsigned);
        rows.forEach(row -> seen.add(row.key()));
        long bytes = 0;
        for (byte[] key : keys) {
            byte[] value = bytes < MAX_BYTES && seen.add(key) ? source.get(key) : null;
            if (value != null) {
                all.add(new Row<>(key, value));
                bytes += key.length + value.length;
            }
        }
        return new RowSample(all, isComplete);
    }

    private static long size(Row<byte[], byte[]> row) {
        return (long) row.key().length + row.value().length;
    }

    /** Returns the mean of a range's bounds, taken as fractions, or else its start. */
    private static byte[] middle(KeyRange range) {
        byte[] to = range.to() == null ? range.from() : range.to();
        int length = Math.max(range.from().length, to.length);
        byte[] mean =
                new BigInteger(1, Arrays.copyOf(range.from(), length))
                        .add(new BigInteger(1, Arrays.copyOf(to, length)))
                        .shiftRight(1)
                        .setBit(length * Byte.SIZE) // keeps leading zeros, in one more byte
                        .toByteArray();
        byte[] middle = Arrays.copyOfRange(mean, 1, mean.length);
        return range.contains(middle) ? middle : range.from();
    }
}
