package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Rows are read ahead while reads are slow, and no hint changes a result. */
class PrefetcherTest {
    private static final long FAST_NANOS = 5_000;
    private static final long DISK_NANOS = 400_000;
    private static final Table<Long, Long> COUNTS = Table.of("counts", Table.LONG, Table.LONG);

    private final Set<Long> hinted = ConcurrentHashMap.newKeySet();

    enum Hint {
        RIGHT,
        WRONG,
        EXCEPTION,
        ERROR
    }

    private static void observe(Prefetcher prefetcher, int reads, long nanos) {
        IntStream.range(0, reads).forEach(each -> prefetcher.record(nanos));
    }

    private static List<byte[]> keys(int count) {
        return LongStream.range(0, count).mapToObj(COUNTS::encodeKey).toList();
    }

    @ParameterizedTest
    @CsvSource({"0, 0, false", "1, 1000000000, false", "10, 400000, true", "100, 400000, true"})
    void manySlowReadsStartItAndAPauseDoesNot(int slow, long nanos, boolean starts) {
        Prefetcher prefetcher = new Prefetcher(key -> 0, 0);
        observe(prefetcher, 100 - slow, FAST_NANOS);
        observe(prefetcher, slow, nanos);

        assertThat(prefetcher.isWorthwhile()).isEqualTo(starts);
    }

    @Test
    void fewSlowMissesOfTheRowCacheDoNotStartIt() {
        Prefetcher prefetcher = new Prefetcher(key -> 0, 0);
        assertThat(prefetcher.isWorthwhile()).isFalse();
        observe(prefetcher, 100, DISK_NANOS);
        IntStream.range(0, 10_000).forEach(each -> prefetcher.recordHit());

        assertThat(prefetcher.isWorthwhile()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"true, true", "false, false"})
    void readsThatWaitStartItAndThoseThatComputeDoNot(boolean waits, boolean starts) {
        Prefetcher prefetcher = new Prefetcher(key -> 0, 0);
        RowSource rows = longReads(waits);

        await().until(
                        () -> {
                            boolean unused = prefetcher.isWorthwhile();
                            keys(100).forEach(key -> prefetcher.read(rows, key));
                            return prefetcher.isWorthwhile() == starts;
                        });
    }

    private static RowSource longReads(boolean waits) {
        return new RowSource() {
            @Override
            public byte[] get(byte[] key) {
                // Longer than a slow read, but so short that few are preempted.
                long endNanos = System.nanoTime() + 110_000;
                while (System.nanoTime() - endNanos < 0) {
                    LockSupport.parkNanos(waits ? DISK_NANOS : 0);
                }
                return key;
            }

            @Override
            public List<Row<byte[], byte[]>> page(KeyRange range, boolean descending, int limit) {
                return List.of();
            }
        };
    }

    @ParameterizedTest
    @CsvSource({"1, true", "100, false"})
    void sampleThinsOutWhileReadsStayFast(int fastBatches, boolean startsAtOnce) {
        Prefetcher prefetcher = new Prefetcher(key -> 0, 0);
        for (int batch = 0; batch < fastBatches; batch++) {
            observe(prefetcher, 100, FAST_NANOS);
            assertThat(prefetcher.isWorthwhile()).isFalse();
        }
        RowSource disk = longReads(true);

        keys(300).forEach(key -> prefetcher.read(disk, key));
        assertThat(prefetcher.isWorthwhile()).isEqualTo(startsAtOnce);

        keys(3_000).forEach(key -> prefetcher.read(disk, key));
        assertThat(prefetcher.isWorthwhile()).isTrue();
    }

    @Test
    void stopsOnceTheCacheIsWarm() {
        Prefetcher prefetcher = new Prefetcher(key -> 0, 0);
        observe(prefetcher, 100, DISK_NANOS);
        assertThat(prefetcher.isWorthwhile()).isTrue();

        observe(prefetcher, 100, FAST_NANOS);

        assertThat(prefetcher.isWorthwhile()).isFalse();
    }

    private static void awaitNoReaders() {
        await().until(
                        () ->
                                Thread.getAllStackTraces().keySet().stream()
                                        .map(Thread::getName)
                                        .noneMatch("lockstep-store-read"::equals));
    }

    @Test
    void readsInParallelWithoutBlockingTheCallerAndWithinItsBudget() {
        awaitNoReaders();
        AtomicInteger loads = new AtomicInteger();
        CompletableFuture<Integer> disk = new CompletableFuture<>();
        Prefetcher prefetcher =
                new Prefetcher(key -> loads.incrementAndGet() > 0 ? disk.join() : 0, 100_000);

        prefetcher.start(keys(1_000));
        await().until(() -> loads.get() == 8);
        prefetcher.start(keys(1_000)); // finds no free thread
        disk.complete(1_000);

        awaitNoReaders();
        assertThat(loads.get()).isBetween(100, 108);
    }

    @Test
    void closedDatabaseIsNotRead(@TempDir Path root) throws IOException {
        RocksLibrary.load();
        Database database = new Database(root, RocksSettings.defaults(), true);
        assertThat(database.load(COUNTS.encodeKey(1L))).isPositive();

        database.close();

        assertThat(database.load(COUNTS.encodeKey(1L))).isNegative();
    }

    /** Counts each number. */
    private static class Counts extends RocksStateMachine<Long, Long, Long> {
        Counts(Path directory) {
            super(new Codecs<>(Table.LONG, Table.LONG, Table.LONG), directory);
        }

        @Override
        protected List<Table<?, ?>> declaredTables() {
            return List.of(COUNTS);
        }

        @Override
        protected Long apply(Long number, Transaction tx) {
            long count = tx.getOrDefault(COUNTS, number % 10, 0L) + 1;
            tx.put(COUNTS, number % 10, count);
            return count;
        }

        @Override
        protected Long read(Long number, ReadView view) {
            return view.getOrDefault(COUNTS, number, 0L);
        }
    }

    private class Hinting extends Counts {
        private final Hint hint;

        Hinting(Path directory, Hint hint) {
            super(directory);
            this.hint = hint;
        }

        @Override
        public void expectCommands(Iterable<Payload> commands) {
            observe(store.batch().prefetcher, 1_000, DISK_NANOS);
            super.expectCommands(commands);
        }

        @Override
        protected void expectRows(Long number, ExpectedRows rows) {
            hinted.add(number);
            switch (hint) {
                case RIGHT -> rows.add(COUNTS, number % 10);
                case WRONG -> rows.add(Table.of("other", Table.STRING, Table.LONG), "" + number);
                case EXCEPTION -> throw new IllegalStateException("a faulty hint");
                case ERROR -> throw new OutOfMemoryError("a faulty hint");
            }
        }
    }

    /** Sends 1 to 300, those after 200 in a session, and checks every result. */
    private static void count(RaftCluster cluster, String name) {
        var group = cluster.client(name);
        group.propose(Table.LONG.encode(0L)).join();
        RaftSession session = group.openSession().join();
        for (long first = 1; first <= 300; first += 20) {
            long from = first;
            var results =
                    LongStream.range(from, from + 20)
                            .mapToObj(Table.LONG::encode)
                            .map(
                                    command ->
                                            from > 200
                                                    ? session.propose(command)
                                                    : group.propose(command))
                            .toList();
            for (int i = 0; i < results.size(); i++) {
                assertThat(Table.LONG.decode(results.get(i).join())).isEqualTo((from + i) / 10 + 1);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void hintChangesNoResult(Hint hint) {
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            // The subclass shows that an inherited hint counts.
            var unused =
                    cluster.openDurable("g", directory -> new Hinting(directory, hint) {}).leader();

            count(cluster, "g");

            assertThat(hinted).anyMatch(number -> number <= 200).anyMatch(number -> number > 200);
        }
    }

    @Test
    void storeWithoutAHintDecodesNoCommandAgain(@TempDir Path root) throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            observe(machine.store.batch().prefetcher, 1_000, DISK_NANOS);
            machine.expectCommands(
                    () -> {
                        throw new AssertionError("the commands were read");
                    });
        }
    }
}
