package dev.lockstep.raft.rocksdb;

import static dev.lockstep.raft.rocksdb.ScriptedMachine.TEXT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RowCacheTest {
    private final RowCache cache = new RowCache(2 * RowCache.SEGMENT_BYTES);
    private final RocksMemory memory = RocksMemory.shared().withRowCache(RowCache.SEGMENT_BYTES);

    @TempDir Path root;

    @AfterEach
    void close() {
        cache.close();
    }

    private static byte[] key(int number) {
        return Payload.of("k".repeat(number % 12) + number).toByteArray();
    }

    private static byte[] value(int length, int fill) {
        byte[] value = new byte[length];
        Arrays.fill(value, (byte) fill);
        return value;
    }

    @Test
    void rowsThatFitStayHoweverOftenTheyAreOverwritten() {
        int owner = cache.newOwner();
        cache.add(owner, key(0), value(0, 0));
        IntStream.range(1, 1_000).forEach(i -> cache.add(owner, key(i), value(100, 0)));
        for (int round = 0; round < 100; round++) {
            for (int i = 1; i < 1_000; i++) {
                cache.update(owner, key(i), value(round % 2 == 0 ? 90 : 100, round + i));
            }
        }

        assertThat(cache.get(owner, key(0))).isEmpty();
        for (int i = 1; i < 1_000; i++) {
            assertThat(cache.get(owner, key(i))).isEqualTo(value(100, 99 + i));
        }
    }

    @Test
    void oldestRowsAreEvicted() {
        int owner = cache.newOwner();
        for (int i = 0; i < 20_000; i++) {
            cache.add(owner, key(i), value(200, i));
        }

        assertThat(IntStream.range(0, 17_000)).allMatch(i -> cache.get(owner, key(i)) == null);
        assertThat(IntStream.range(19_000, 20_000)).allMatch(i -> cache.get(owner, key(i)) != null);
    }

    @Test
    void valueThatIsTooLargeRemovesItsRow() {
        int owner = cache.newOwner();
        cache.add(owner, key(1), value(7_000, 1));
        assertThat(cache.get(owner, key(1))).hasSize(7_000);

        cache.update(owner, key(1), value(8_000, 2));

        assertThat(cache.get(owner, key(1))).isNull();
    }

    @Test
    void concurrentOwnersOfAFullCacheGetOnlyTheirLatestValues() {
        IntStream.range(0, 4)
                .parallel()
                .forEach(seed -> assertThat(churn(cache, seed, 100_000)).isBetween(1_000, 85_000));
    }

    @Test
    void concurrentOwnersOfAGrowingCacheGetOnlyTheirLatestValues() {
        for (int round = 0; round < 20; round++) {
            try (RowCache growing = new RowCache(64 << 20)) {
                IntStream.range(0, 4).parallel().forEach(seed -> churn(growing, seed, 10_000));
                assertThat(growing.usedBytes()).isGreaterThan(4L * RowCache.SEGMENT_BYTES);
            }
        }
    }

    /** Returns the number of hits. */
    private static int churn(RowCache cache, int seed, int steps) {
        int owner = cache.newOwner();
        SplittableRandom random = new SplittableRandom(seed);
        byte[][] latest = new byte[3_000][];
        int hits = 0;
        for (int step = 0; step < steps; step++) {
            int number = random.nextInt(latest.length);
            byte[] found = cache.get(owner, key(number));
            if (found != null) {
                hits++;
                if (!Arrays.equals(found, latest[number])) {
                    throw new AssertionError("seed " + seed + ", step " + step);
                }
            } else if (latest[number] != null) {
                cache.add(owner, key(number), latest[number]);
            }
            int length = random.nextInt(random.nextInt(50) == 0 ? 9_000 : 300);
            latest[number] = random.nextInt(8) == 0 ? null : value(length, step);
            cache.update(owner, key(number), latest[number]);
        }
        return hits;
    }

    @Test
    void commandsReadTheSameRowsAfterCommitsAndDiscardedBatches() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        Map<String, String> committed = new HashMap<>();
        try (var machine = new ScriptedMachine(root, memory)) {
            machine.open();
            for (int batch = 0; batch < 300; batch++) {
                Map<String, String> rows = new HashMap<>(committed);
                machine.run(tx -> mutate(tx, rows, random));
                if (batch % 100 == 50) {
                    machine.open();
                } else {
                    machine.commit(List.of());
                    committed = rows;
                }
            }
            assertThat(machine.stateHash()).hasValue(hashOf(committed));
        }
    }

    private static void mutate(Transaction tx, Map<String, String> rows, SplittableRandom random) {
        for (int i = 0; i < 20; i++) {
            String key = "k" + random.nextInt(100);
            switch (random.nextInt(3)) {
                case 0 -> assertThat(tx.get(TEXT, key)).isEqualTo(rows.get(key));
                case 1 -> assertThat(tx.delete(TEXT, key)).isEqualTo(rows.remove(key) != null);
                default -> {
                    rows.put(key, "v".repeat(random.nextInt(20)) + i);
                    tx.put(TEXT, key, rows.get(key));
                }
            }
        }
    }

    private static long hashOf(Map<String, String> rows) {
        return rows.entrySet().stream()
                .mapToLong(
                        row ->
                                RowHash.of(
                                        TEXT.encodeKey(row.getKey()),
                                        TEXT.encodeValue(row.getValue())))
                .sum();
    }

    @Test
    void storeSeesNoRowOfAnotherStoreOrFromBeforeARestore() throws IOException {
        try (var one = new ScriptedMachine(root.resolve("one"), memory);
                var other = new ScriptedMachine(root.resolve("other"), memory)) {
            one.open();
            other.open();
            one.store("early", 1);
            one.checkpoint(root.resolve("checkpoint"));
            one.store("late", 2);
            one.run(tx -> assertThat(tx.get(TEXT, "late")).isEqualTo("late"));
            one.run(tx -> assertThat(tx.get(TEXT, "early")).isEqualTo("early"));
            other.run(tx -> assertThat(tx.get(TEXT, "early")).isNull());

            one.restoreCheckpoint(root.resolve("checkpoint"));
            one.commit(List.of());
            one.run(tx -> assertThat(tx.get(TEXT, "late")).isNull());
            one.run(tx -> assertThat(tx.get(TEXT, "early")).isEqualTo("early"));

            one.clear();
            one.run(tx -> assertThat(tx.get(TEXT, "early")).isNull());
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 100", "200, 2"}) // short rows overflow the index before the ring
    void growsAndKeepsTheRowsThatAreRead(int valueBytes, int passes) {
        try (RowCache large = new RowCache(64 << 20)) {
            int misses = 0;
            for (int pass = 0; pass < passes; pass++) {
                misses = 0;
                for (int i = 0; i < 20_000; i++) {
                    if (large.get(1, key(i)) == null) {
                        large.add(1, key(i), value(valueBytes, i));
                        misses++;
                    }
                }
            }
            assertThat(misses).isLessThan(200);
            assertThat(large.usedBytes()).isLessThanOrEqualTo(16 << 20);
        }
    }

    @Test
    void rowsOfAQueueTakeOneSegment() {
        try (RowCache large = new RowCache(64 << 20)) {
            for (int i = 100; i < 50_000; i++) {
                large.add(1, key(i), value(200, i));
                large.update(1, key(i - 100), null);
            }
            assertThat(large.usedBytes()).isEqualTo(RowCache.SEGMENT_BYTES);
        }
    }

    @Test
    void defaultBudgetCachesOnlyTheRowsThatTheApplicationReads() throws IOException {
        RocksMemory own = RocksMemory.ofBytes(RocksMemory.shared().limitBytes());
        try (var machine = new ScriptedMachine(root, own)) {
            machine.open();
            for (int pass = 0; pass < 2; pass++) {
                machine.run(tx -> forEachRow(key -> tx.put(TEXT, key, "v".repeat(200))));
                machine.commit(List.of());
                assertThat(machine.contents()).isNotEmpty();
            }
            machine.run(tx -> forEachRow(key -> tx.delete(TEXT, key)));
            assertThat(own.rowCache().usedBytes()).isEqualTo(RowCache.SEGMENT_BYTES);

            machine.open();
            machine.run(tx -> forEachRow(key -> assertThat(tx.get(TEXT, key)).hasSize(200)));
            assertThat(own.rowCache().usedBytes()).isGreaterThan(RowCache.SEGMENT_BYTES);
            assertThat(own.usedBytes()).isGreaterThanOrEqualTo(own.rowCache().usedBytes());
        }
        assertThat(own.usedBytes()).isZero();
    }

    private static void forEachRow(Consumer<String> action) {
        IntStream.range(0, 5_000).mapToObj(Integer::toString).forEach(action);
    }

    @Test
    void chosenSizeIsAddedToTheBudget() {
        assertThat(RocksMemory.ofBytes(8 << 20).withRowCache(1 << 20).limitBytes())
                .isEqualTo(9 << 20);
        assertThat(RocksMemory.ofBytes(8 << 20).withRowCache(1 << 30).activeBufferBytes())
                .isEqualTo(2 << 20);
        assertThat(RocksMemory.shared().withRowCache(0).limitBytes()).isEqualTo(256 << 20);
        for (long bytes : new long[] {-1, RowCache.SEGMENT_BYTES - 1, RowCache.MAX_BYTES + 1}) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> memory.withRowCache(bytes))
                    .withMessageContaining("from 256 KiB to 256 GiB");
        }
    }
}
