package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;

/** Scans skip the deleted rows that an earlier scan has crossed, and never a stored row. */
@Timeout(120)
class SkippedRangesTest {
    @TempDir Path root;
    private Database database;
    private Batch batch;
    private final NavigableSet<Long> model = new TreeSet<>();

    @BeforeEach
    void open() throws IOException {
        RocksSettings settings = RocksSettings.defaults().withoutRowHash();
        RocksDB.loadLibrary();
        database = new Database(root, settings, true);
        batch = new Batch(database, settings);
    }

    @AfterEach
    void close() {
        database.discard();
    }

    /** An odd number's key follows the even one's with no possible key between them. */
    private static byte[] key(long number) {
        return Arrays.copyOf(Payload.of(number / 2).toByteArray(), Long.BYTES + (int) (number % 2));
    }

    private void put(long from, int rows) throws IOException {
        for (long number = from; number < from + rows; number++) {
            batch.replace(key(number), 0, Payload.of(number).toByteArray());
            model.add(number);
        }
        batch.commit(List.of());
    }

    private void delete(long from, int rows) throws IOException {
        for (long number = from; number < from + rows; number++) {
            batch.replace(key(number), 0, null);
            model.remove(number);
        }
        batch.commit(List.of());
    }

    private static List<Long> scan(RowSource rows, KeyRange range, boolean descending) {
        List<Long> found = new ArrayList<>();
        Scan scan = new Scan(rows, Collections.emptyNavigableMap(), range, descending);
        for (var row = scan.next(); row != null; row = scan.next()) {
            found.add(Payload.wrap(row.value()).asLong());
        }
        return found;
    }

    /** Scans all rows, and returns how many deleted ones RocksDB has stepped over. */
    private long stepsOfScan(RowSource rows, boolean descending) {
        return database.measure(
                        db -> {
                            db.setPerfLevel(PerfLevel.ENABLE_COUNT);
                            db.getPerfContext().reset();
                            scan(rows, KeyRange.ALL, descending);
                            return db.getPerfContext().getInternalDeleteSkippedCount();
                        })
                .orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void queueWithStuckRowsStaysCheapToPoll(boolean descending) throws IOException {
        put(0, 5_003);
        delete(3, 5_000);
        database.held.write();
        assertThat(stepsOfScan(batch, descending)).isGreaterThanOrEqualTo(5_000);

        for (long next = 5_003; next < 10_000; next += 100) {
            put(next, 100);
            assertThat(stepsOfScan(batch, descending)).isLessThan(500);
            delete(next, 100);
            database.held.write();
        }
        assertThat(stepsOfScan(batch, descending)).isLessThan(500);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 200_000})
    void manyNewRowsDoNotDisplaceTheRangeBesideThem(long first) throws IOException {
        delete(100_000, 5_000);
        database.held.write();
        assertThat(stepsOfScan(batch, false)).isGreaterThanOrEqualTo(5_000);

        put(first, 10_000);

        assertThat(stepsOfScan(batch, false)).isLessThan(500);
        assertThat(scan(batch, KeyRange.ALL, false)).isEqualTo(List.copyOf(model));
    }

    @Test
    void concurrentQueryPassesOnItsRangesWithoutLaterRows() throws IOException {
        delete(0, 5_000);
        var first = batch.pin();
        put(2_500, 1);
        assertThat(stepsOfScan(first.rows(), false)).isGreaterThanOrEqualTo(5_000);
        first.release();

        var second = batch.pin();
        delete(2_500, 1);
        assertThat(stepsOfScan(second.rows(), false)).isLessThan(500);
        assertThat(scan(second.rows(), KeyRange.ALL, false)).containsExactly(2_500L);
    }

    @Test
    void queryThatMissesTooManyRowsPassesOnNothing() throws IOException {
        delete(0, 5_000);
        var slow = batch.pin();
        assertThat(scan(slow.rows(), KeyRange.ALL, false)).isEmpty();
        batch.replace(Arrays.copyOf(key(6_000), DeletedRows.MAX_MISSED_BYTES), 0, key(0));
        put(10, 1);
        slow.release();
        put(20, 1);

        assertThat(stepsOfScan(batch, false)).isGreaterThan(4_000);
        assertThat(scan(batch, KeyRange.ALL, false)).containsExactly(10L, 20L, 0L);
    }

    @Test
    void rangeOfAConcurrentQueryOutlastsThoseBetweenNewRows() throws IOException {
        delete(100_000, 5_000);
        var query = batch.pin();
        assertThat(scan(query.rows(), KeyRange.ALL, false)).isEmpty();
        query.release();

        put(0, 10_000);

        assertThat(stepsOfScan(batch, false)).isLessThan(500);
    }

    @Test
    void rangesAreBoundedAndTheLatestStay() {
        EmptyRanges ranges = new EmptyRanges();
        for (long number = 0; number < 40_000; number += 4) {
            ranges.add(new KeyRange(key(number), key(number + 2)));
        }

        assertThat(ranges.firstWithin(new KeyRange(key(0), key(28_000)), false)).isNull();
        assertThat(ranges.firstWithin(new KeyRange(key(36_000), null), false).from())
                .isEqualTo(key(36_000));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void everyVersionHasTheRowsOfTheModel(long seed) throws IOException {
        record Query(DeletedRows.PinnedRows pinned, NavigableSet<Long> expected) {}
        Random random = new Random(seed);
        List<Query> queries = new ArrayList<>();
        for (int step = 0; step < 1_000; step++) {
            switch (random.nextInt(6)) {
                case 0, 1 -> put(random.nextInt(1_000), 1 + random.nextInt(4));
                case 2 -> delete(random.nextInt(1_000), random.nextInt(200));
                case 3 -> queries.add(new Query(batch.pin(), new TreeSet<>(model)));
                default -> compareScan(batch, model, random);
            }
            if (!queries.isEmpty()) {
                int index = random.nextInt(queries.size());
                compareScan(
                        queries.get(index).pinned().rows(), queries.get(index).expected(), random);
                if (random.nextInt(5) == 0) {
                    queries.remove(index).pinned().release();
                }
            }
            if (random.nextInt(100) == 0 && queries.isEmpty()) {
                database.sync();
                batch = new Batch(database, RocksSettings.defaults().withoutRowHash());
            }
        }
    }

    private static void compareScan(RowSource rows, NavigableSet<Long> all, Random random) {
        long from = random.nextInt(1_000);
        long to = from + random.nextInt(500);
        boolean descending = random.nextBoolean();
        var expected = all.subSet(from, true, to, false);
        assertThat(scan(rows, new KeyRange(key(from), to > 1_100 ? null : key(to)), descending))
                .isEqualTo(List.copyOf(descending ? expected.descendingSet() : expected));
    }
}
