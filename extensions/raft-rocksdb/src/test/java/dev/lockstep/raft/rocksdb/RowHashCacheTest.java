package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RowHashCacheTest {
    private static byte[] key(int number) {
        return Payload.of("k".repeat(number % 12) + number).toByteArray();
    }

    @Test
    void keepsTheLatestHashOfEachKeyThatFits() {
        RowHashCache cache = new RowHashCache(new long[32]);
        for (int round = 1; round <= 3; round++) {
            for (int i = 0; i < 4; i++) {
                cache.put(key(i), 10L * round + i);
            }
        }

        assertThat(IntStream.range(0, 5).mapToLong(i -> cache.get(key(i))))
                .containsExactly(30L, 31L, 32L, 33L, RowHashCache.UNKNOWN);
    }

    @Test
    void halfFullTableKeepsNearlyEveryRow() {
        RowHashCache cache = new RowHashCache(new long[4 * 20_000]);
        IntStream.range(0, 20_000).forEach(i -> cache.put(key(i), i + 1));

        assertThat(IntStream.range(0, 20_000).filter(i -> cache.get(key(i)) != i + 1))
                .hasSizeLessThan(100);
    }

    @Test
    void tableGrowsUntilTheOverwrittenRowsFit() {
        RowHashCache cache = new RowHashCache(new long[32]);
        int misses = 0;
        for (int round = 1; round <= 5; round++) {
            misses = 0;
            for (int i = 0; i < 2_000; i++) {
                byte[] key = key(i);
                long found = cache.get(key);
                assertThat(found).isIn(RowHashCache.UNKNOWN, 10_000L * (round - 1) + i);
                if (found == RowHashCache.UNKNOWN) {
                    misses++;
                }
                cache.put(key, 10_000L * round + i);
            }
        }

        assertThat(misses).isLessThan(20);
    }

    @Test
    void loadedRowsNeedNoLookupWhenTheyAreFirstOverwritten() {
        RowHashCache cache = new RowHashCache(new long[32]);
        IntStream.range(0, 20_000).forEach(i -> cache.put(key(i), i + 1));

        // The two smaller tables have forgotten three rows for each of their slots.
        assertThat(IntStream.range(0, 20_000).filter(i -> cache.get(key(i)) != i + 1))
                .hasSizeLessThan(3_200);
    }

    @Test
    void rowsThatComeAndGoDoNotGrowTheTable() {
        RowHashCache cache = new RowHashCache(new long[32]);
        cache.put(key(0), 7);
        for (int i = 1; i < 1_000; i++) {
            cache.put(key(i), i);
            cache.put(key(i), RowHashCache.UNKNOWN);
        }

        assertThat(cache.get(key(0))).isEqualTo(7);
    }

    @Test
    void storesThatRaceForOneTableNeverGetAWrongHash() {
        long[] table = new long[48];
        IntStream.range(0, 4)
                .parallel()
                .forEach(
                        seed -> {
                            RowHashCache cache = new RowHashCache(table);
                            SplittableRandom random = new SplittableRandom(seed);
                            long[] latest = new long[10];
                            for (int i = 0; i < 200_000; i++) {
                                // A cache that grew would have a table of its own.
                                cache = i % table.length == 0 ? new RowHashCache(table) : cache;
                                int number = random.nextInt(latest.length);
                                long found = cache.get(key(number));
                                if (found != RowHashCache.UNKNOWN && found != latest[number]) {
                                    throw new AssertionError("seed " + seed + ", step " + i);
                                }
                                latest[number] = random.nextInt(5) == 0 ? 0 : random.nextLong();
                                cache.put(key(number), latest[number]);
                            }
                        });
    }

    @Test
    void stateHashIsThatOfTheRowsAfterBlindWritesAndDiscardedBatches(@TempDir Path root)
            throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        Map<Integer, Payload> committed = new HashMap<>();
        try (var machine = ScriptedMachine.opened(root)) {
            for (int batch = 0; batch < 300; batch++) {
                Map<Integer, Payload> rows = new HashMap<>(committed);
                machine.run(
                        tx -> {
                            for (int i = 0; i < 20; i++) {
                                int number = random.nextInt(100);
                                if (random.nextInt(4) == 0) {
                                    rows.remove(number);
                                    tx.delete(Payload.wrap(key(number)));
                                } else {
                                    rows.put(number, Payload.of(random.nextLong()));
                                    tx.put(Payload.wrap(key(number)), rows.get(number));
                                }
                            }
                        });
                long expected =
                        rows.entrySet().stream()
                                .mapToLong(
                                        row ->
                                                RowHash.of(
                                                        key(row.getKey()),
                                                        row.getValue().toByteArray()))
                                .sum();
                assertThat(machine.stateHash()).as("batch %d", batch).hasValue(expected);
                if (batch % 100 == 50) {
                    machine.open();
                } else {
                    machine.commit(List.of());
                    committed = rows;
                }
            }
        }
    }
}
