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
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RowCacheTest {
    private final RowCache cache = new RowCache(2 * RowCache.MIN_BYTES);
    private final RocksMemory memory = RocksMemory.shared().withRowCache(RowCache.MIN_BYTES);

    @TempDir Path root;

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
        long owner = cache.newOwner();
        cache.put(owner, key(0), value(0, 0));
        for (int round = 0; round < 100; round++) {
            for (int i = 1; i < 1_000; i++) {
                cache.put(owner, key(i), value(100, round + i));
            }
        }

        assertThat(cache.get(owner, key(0))).isEmpty();
        for (int i = 1; i < 1_000; i++) {
            assertThat(cache.get(owner, key(i))).isEqualTo(value(100, 99 + i));
        }
    }

    @Test
    void oldestRowsAreEvicted() {
        long owner = cache.newOwner();
        for (int i = 0; i < 20_000; i++) {
            cache.put(owner, key(i), value(200, i));
        }

        assertThat(IntStream.range(0, 17_000)).allMatch(i -> cache.get(owner, key(i)) == null);
        assertThat(IntStream.range(19_000, 20_000)).allMatch(i -> cache.get(owner, key(i)) != null);
    }

    @Test
    void valueThatIsTooLargeRemovesItsRow() {
        long owner = cache.newOwner();
        cache.put(owner, key(1), value(7_000, 1));
        assertThat(cache.get(owner, key(1))).hasSize(7_000);

        cache.put(owner, key(1), value(8_000, 2));

        assertThat(cache.get(owner, key(1))).isNull();
    }

    @Test
    void concurrentOwnersOfAFullCacheGetOnlyTheirLatestValues() {
        IntStream.range(0, 4).parallel().forEach(this::churn);
    }

    private void churn(int seed) {
        long owner = cache.newOwner();
        SplittableRandom random = new SplittableRandom(seed);
        byte[][] latest = new byte[3_000][];
        int hits = 0;
        for (int step = 0; step < 100_000; step++) {
            int number = random.nextInt(latest.length);
            byte[] found = cache.get(owner, key(number));
            if (found != null) {
                hits++;
                if (!Arrays.equals(found, latest[number])) {
                    throw new AssertionError("seed " + seed + ", step " + step);
                }
            }
            int length = random.nextInt(random.nextInt(50) == 0 ? 9_000 : 300);
            latest[number] = random.nextInt(8) == 0 ? null : value(length, step);
            cache.put(owner, key(number), latest[number]);
        }
        assertThat(hits).isBetween(1_000, 85_000);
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
            other.run(tx -> assertThat(tx.get(TEXT, "early")).isNull());

            one.restoreCheckpoint(root.resolve("checkpoint"));
            one.commit(List.of());
            one.run(tx -> assertThat(tx.get(TEXT, "late")).isNull());
            one.run(tx -> assertThat(tx.get(TEXT, "early")).isEqualTo("early"));

            one.clear();
            one.run(tx -> assertThat(tx.get(TEXT, "early")).isNull());
        }
    }

    @Test
    void sizeMustFitTheHeap() {
        for (long bytes : new long[] {RowCache.MIN_BYTES - 1, Runtime.getRuntime().maxMemory()}) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> memory.withRowCache(bytes))
                    .withMessageContaining("half of the heap");
        }
    }
}
