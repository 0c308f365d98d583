package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class OverlaidRowsTest {
    private static final int KEYS = 1_000;

    private final NavigableMap<byte[], byte[]> stored = new TreeMap<>(Arrays::compareUnsigned);
    private final NavigableMap<byte[], Optional<byte[]>> held =
            new TreeMap<>(Arrays::compareUnsigned);
    private final SplittableRandom random = new SplittableRandom(1);
    private boolean reportsRuns = true;
    private int reads;

    /** Returns short pages and reports runs of deletions at random, as a database may. */
    private final class Stored implements RowSource {
        @Override
        public byte[] get(byte[] key) {
            return stored.get(key);
        }

        @Override
        public List<Row<byte[], byte[]>> page(KeyRange range, boolean descending, int limit) {
            reads++;
            return rowsOf(stored, range, descending).stream()
                    .limit(random.nextInt(4) == 0 ? 1 : limit)
                    .toList();
        }

        @Override
        public List<Row<byte[], byte[]>> pageBeforeDeletions(
                KeyRange range, boolean descending, int limit) {
            return reportsRuns && random.nextInt(8) == 0 ? null : page(range, descending, limit);
        }
    }

    private static List<Row<byte[], byte[]>> rowsOf(
            NavigableMap<byte[], byte[]> rows, KeyRange range, boolean descending) {
        return (descending ? rows.descendingMap() : rows)
                .entrySet().stream()
                        .filter(row -> range.contains(row.getKey()))
                        .map(row -> new Row<>(row.getKey(), row.getValue()))
                        .toList();
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private RowSource source() {
        return new SkippingSource(new OverlaidRows(held, new Stored()), new EmptyRanges(), _ -> {});
    }

    @Test
    void scansMatchTheMergedRows() {
        for (int trial = 0; trial < 300; trial++) {
            NavigableMap<byte[], byte[]> expected = fill();
            RowSource source = source();
            for (int scans = 0; scans < 4; scans++) {
                boolean descending = random.nextBoolean();
                KeyRange range =
                        new KeyRange(
                                key(random.nextInt(KEYS)),
                                random.nextBoolean() ? null : key(random.nextInt(KEYS)));
                Scan scan = new Scan(source, Collections.emptyNavigableMap(), range, descending);
                List<Row<byte[], byte[]>> rows = new ArrayList<>();
                for (var row = scan.next(); row != null; row = scan.next()) {
                    rows.add(row);
                }
                // Rows compare their arrays by identity.
                assertThat(rows)
                        .as("trial " + trial)
                        .isEqualTo(rowsOf(expected, range, descending));
            }
        }
    }

    /** Makes runs of keys with different mixes of stored rows, puts and deletions. */
    private NavigableMap<byte[], byte[]> fill() {
        stored.clear();
        held.clear();
        NavigableMap<byte[], byte[]> expected = new TreeMap<>(Arrays::compareUnsigned);
        for (int number = 0; number < KEYS; ) {
            double storedShare = random.nextInt(3) / 2.0;
            double heldShare = random.nextInt(3) / 2.0;
            double putShare = random.nextInt(3) / 2.0;
            for (int end = number + random.nextInt(1, 400); number < end; number++) {
                byte[] key = key(number);
                byte[] value = null;
                if (random.nextDouble() < storedShare) {
                    value = new byte[1];
                    stored.put(key, value);
                }
                if (random.nextDouble() < heldShare) {
                    value = random.nextDouble() < putShare ? new byte[1] : null;
                    held.put(key, Optional.ofNullable(value));
                }
                if (value != null) {
                    expected.put(key, value);
                }
            }
        }
        return expected;
    }

    @Test
    void pollCrossesALongRunOfHeldDeletionsOnce() {
        reportsRuns = false;
        for (int number = 0; number < KEYS; number++) {
            stored.put(key(number), new byte[0]);
            held.put(key(number), Optional.empty());
        }
        held.put(key(KEYS), Optional.of(new byte[0]));
        RowSource source = source();
        assertThat(source.page(KeyRange.ALL, false, 1).getFirst().key()).isEqualTo(key(KEYS));

        reads = 0;
        assertThat(source.page(KeyRange.ALL, false, 1).getFirst().key()).isEqualTo(key(KEYS));

        assertThat(reads).isLessThanOrEqualTo(2);
    }
}
