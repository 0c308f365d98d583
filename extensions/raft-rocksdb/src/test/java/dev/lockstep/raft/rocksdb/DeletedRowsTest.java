package dev.lockstep.raft.rocksdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.ObjLongConsumer;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Env;
import org.rocksdb.Priority;
import org.rocksdb.RocksDB;

/** Deleted rows leave the store when that pays, and only then. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DeletedRowsTest {
    private static final Table<Long, String> QUEUE = Table.of("queue", Table.LONG, Table.STRING);
    private static final Table<Long, Payload> DOCUMENTS =
            Table.of("documents", Table.LONG, Table.BYTES);

    @TempDir Path root;

    private static void fillAndDrain(ScriptedMachine machine, long from, int rows)
            throws IOException {
        machine.run(
                tx -> LongStream.range(from, from + rows).forEach(id -> tx.put(QUEUE, id, "x")));
        machine.commit(List.of());
        machine.run(tx -> LongStream.range(from, from + rows).forEach(id -> tx.delete(QUEUE, id)));
        machine.commit(List.of());
    }

    private static ConditionFactory awaitBackgroundWork() {
        return await().pollInSameThread()
                .pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofSeconds(50));
    }

    private long tableFiles() {
        try (Stream<Path> files = Files.list(root.resolve("db-0"))) {
            return files.filter(file -> file.toString().endsWith(".sst")).count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private long tableBytes() throws IOException {
        return TableFiles.tableFiles(root.resolve("db-0")).stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
    }

    private String log() throws IOException {
        return Files.readString(root.resolve("db-0/LOG"), ISO_8859_1);
    }

    private static void change(ScriptedMachine machine, int rows, ObjLongConsumer<Transaction> row)
            throws IOException {
        machine.run(tx -> LongStream.range(0, rows).forEach(id -> row.accept(tx, id)));
        machine.commit(List.of());
    }

    private static Payload randomBytes(long seed, int size) {
        byte[] bytes = new byte[size];
        new SplittableRandom(seed).nextBytes(bytes);
        return Payload.wrap(bytes);
    }

    /** Stores 3 MB. */
    private ScriptedMachine withDocuments() throws IOException {
        var machine = ScriptedMachine.opened(root);
        change(machine, 300, (tx, id) -> tx.put(DOCUMENTS, id, randomBytes(id, 10_000)));
        machine.sync();
        return machine;
    }

    /** The receipts keep RocksDB from compacting the file for its share of deletions. */
    private static void purge(ScriptedMachine machine) throws IOException {
        change(
                machine,
                290,
                (tx, id) -> {
                    tx.delete(DOCUMENTS, id);
                    tx.put(QUEUE, id, "receipt");
                });
    }

    private void awaitSpace(ScriptedMachine machine) {
        awaitBackgroundWork().until(() -> tableBytes() < 200_000);
        machine.run(tx -> assertThat(tx.scan(DOCUMENTS)).hasSize(10));
        machine.run(tx -> assertThat(tx.scan(QUEUE)).hasSize(290));
    }

    /** The thread ends once it has no work. */
    static void awaitChecks() {
        awaitBackgroundWork()
                .until(
                        () ->
                                Thread.getAllStackTraces().keySet().stream()
                                        .map(Thread::getName)
                                        .noneMatch("lockstep-store-compact"::equals));
    }

    @Test
    void purgeFreesItsSpaceAfterOneSync() throws IOException {
        try (var machine = withDocuments()) {
            purge(machine);
            machine.sync();

            awaitSpace(machine);
        }
    }

    /** The source of an import keeps such links. */
    @Test
    void linksOutsideTheStoreDelayNoRewrite(@TempDir Path elsewhere) throws IOException {
        try (var machine = withDocuments()) {
            Files.createDirectories(machine.checkpointDirectory());
            for (Path file : TableFiles.tableFiles(root.resolve("db-0"))) {
                Files.createLink(elsewhere.resolve(file.getFileName()), file);
            }
            purge(machine);
            machine.sync();

            awaitSpace(machine);
        }
    }

    @Test
    void fewLargeRowsAmongSmallOnesFreeTheirSpaceAfterARestart() throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            change(
                    machine,
                    3_000,
                    (tx, id) -> tx.put(DOCUMENTS, id, randomBytes(id, id < 3 ? 1_000_000 : 8)));
            machine.sync();
            change(machine, 3, (tx, id) -> tx.delete(DOCUMENTS, id));
        }
        assertThat(tableBytes()).isGreaterThan(3_000_000);

        try (var machine = ScriptedMachine.opened(root)) {
            awaitBackgroundWork().until(() -> tableBytes() < 200_000);
            machine.run(tx -> assertThat(tx.scan(DOCUMENTS)).hasSize(2_997));
        }
    }

    /** After a rollback, the earlier release has left the count as it was. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void purgeOfAnEarlierReleaseFreesItsSpaceAtTheOpen(boolean afterRollback) throws Exception {
        try (var machine = withDocuments()) {
            purge(machine);
        }
        List<ColumnFamilyHandle> families = new ArrayList<>();
        try (RocksDB db =
                RocksDB.open(
                        root.resolve("db-0").toString(),
                        List.of(
                                new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY),
                                new ColumnFamilyDescriptor("lockstep".getBytes(UTF_8))),
                        families)) {
            assertThat(db.get(families.get(1), "deleted-bytes".getBytes(UTF_8))).hasSize(16);
            if (afterRollback) {
                db.put(families.get(1), "deleted-bytes".getBytes(UTF_8), new byte[16]);
                db.put(families.get(1), "flush-mark".getBytes(UTF_8), new byte[8]);
            } else {
                db.delete(families.get(1), "deleted-bytes".getBytes(UTF_8));
            }
        }
        assertThat(tableBytes()).isGreaterThan(3_000_000);

        try (var machine = ScriptedMachine.opened(root)) {
            awaitSpace(machine);
        }
    }

    @Test
    void largeRowsThatNeverReachAFileRewriteNothing() throws IOException {
        try (var machine = withDocuments()) {
            List<Path> before = TableFiles.tableFiles(root.resolve("db-0"));
            change(machine, 300, (tx, id) -> tx.put(DOCUMENTS, -id - 1, randomBytes(id, 10_000)));
            change(machine, 300, (tx, id) -> tx.delete(DOCUMENTS, -id - 1));
            change(machine, 301, (tx, id) -> tx.put(DOCUMENTS, id - 1_000, Payload.EMPTY));
            change(machine, 1, (tx, id) -> tx.put(DOCUMENTS, 299L, Payload.EMPTY));
            machine.sync();
            awaitChecks();

            assertThat(TableFiles.tableFiles(root.resolve("db-0"))).containsAll(before);
        }
    }

    @Test
    void deletingATenthRewritesNothing() throws IOException {
        try (var machine = withDocuments()) {
            List<Path> before = TableFiles.tableFiles(root.resolve("db-0"));
            change(machine, 30, (tx, id) -> tx.delete(DOCUMENTS, id * 10));
            change(machine, 30, (tx, id) -> tx.put(QUEUE, id, "receipt"));
            machine.sync();
            awaitChecks();

            assertThat(TableFiles.tableFiles(root.resolve("db-0"))).containsAll(before);
        }
    }

    @Test
    void repeatedScansOverScatteredDeletionsRemoveThem() throws IOException {
        RocksLibrary.load();
        Database database = new Database(root, RocksSettings.defaults(), true);
        try {
            Batch batch = new Batch(database, RocksSettings.defaults());
            for (boolean deletes : new boolean[] {false, true}) {
                for (long id = 0; id < 20_000; id++) {
                    boolean isGone = deletes && id % 10 != 0;
                    batch.replace(QUEUE.encodeKey(id), 0, isGone ? null : new byte[1]);
                }
                batch.commit(List.of());
                if (!deletes) {
                    database.sync(); // otherwise a flush alone would remove the deletions
                }
            }
            assertThat(database.bufferedDeletions()).isEqualTo(18_000);

            awaitBackgroundWork()
                    .until(
                            () -> {
                                assertThat(batch.page(KeyRange.ALL, false, 2_001)).hasSize(2_000);
                                return database.bufferedDeletions() + database.files().deletions()
                                        == 0;
                            });
        } finally {
            database.close();
        }
    }

    @Test
    @Tag("slow")
    void scansThatNewDeletionsKeepSlowCauseOneRewrite() throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            change(machine, 10_000, (tx, id) -> tx.put(DOCUMENTS, id, randomBytes(id, 3_000)));
            machine.sync();
        }
        Database database = new Database(root.resolve("db-0"), RocksSettings.defaults(), false);
        try {
            int rewrites = 0;
            for (int round = 0; round < 6; round++) {
                Batch batch = new Batch(database, RocksSettings.defaults());
                batch.replace(DOCUMENTS.encodeKey((long) round), 0, null);
                batch.commit(List.of());
                database.sync();
                database.compactor().onFlushed();
                awaitChecks();
                long deletions = database.files().deletions();
                database.compactor().onScan(KeyRange.ALL, 500_000);
                awaitChecks();
                rewrites += database.files().deletions() < deletions ? 1 : 0;
            }
            assertThat(rewrites).isEqualTo(1);
        } finally {
            database.close();
        }
    }

    @Test
    void drainedQueueLeavesNoFileForEachSync() throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            for (int round = 0; round < 30; round++) {
                fillAndDrain(machine, round * 10L, 10);
                machine.sync();
            }

            awaitBackgroundWork()
                    .untilAsserted(
                            () -> {
                                machine.sync(); // finds the files that have moved since the last
                                assertThat(tableFiles()).isLessThanOrEqualTo(8);
                            });
            assertThat(machine.hasExistingData()).isFalse();
        }
    }

    @Test
    void drainedQueueLeavesFewFilesAboveTheLastLevelOfALargeStore() throws IOException {
        var settings = RocksSettings.defaults().withOption("max_bytes_for_level_base", "1M");
        try (var machine = new ScriptedMachine(root, settings)) {
            machine.open();
            for (int flush = 0; flush < 4; flush++) { // until RocksDB compacts them into one file
                change(machine, 6_000, (tx, id) -> tx.put(DOCUMENTS, id, randomBytes(id, 500)));
                machine.store("after the queue, so that this file overlaps it", 1);
                machine.sync();
            }
            awaitBackgroundWork().until(() -> tableBytes() < 4_000_000);
            for (int round = 0; round < 40; round++) {
                fillAndDrain(machine, round, 1);
                machine.sync();
                awaitChecks();
            }

            awaitBackgroundWork().until(() -> tableFiles() <= 12);
        }
    }

    @Test
    @Tag("slow")
    @DisabledOnOs(OS.WINDOWS)
    void rewriteWaitsUntilACheckpointIsDeleted() throws IOException {
        try (var machine = withDocuments()) {
            awaitChecks();
            purge(machine);
            Path checkpoint = Files.createDirectories(machine.checkpointDirectory()).resolve("one");
            machine.checkpoint(checkpoint);
            machine.sync();
            awaitChecks();
            assertThat(machine.storeFindings())
                    .allMatch(finding -> finding.check().equals("tables"));
            assertThat(tableBytes()).isGreaterThan(3_000_000);

            for (Path file : TableFiles.tableFiles(checkpoint)) {
                Files.delete(file);
            }

            awaitSpace(machine);
        }
    }

    @Test
    void drainedQueueLeavesFewFilesBesideOverlappingCheckpoints() throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            Path checkpoints = Files.createDirectories(machine.checkpointDirectory());
            for (int round = 0; round < 20; round++) {
                fillAndDrain(machine, round * 10L, 10);
                machine.checkpoint(checkpoints.resolve("backup-" + round));
            }

            awaitBackgroundWork()
                    .untilAsserted(
                            () -> {
                                machine.sync();
                                assertThat(tableFiles()).isLessThanOrEqualTo(8);
                            });
        }
    }

    @Test
    void checkpointCancelsARewriteAndLeavesTheStoreWritable(@TempDir Path elsewhere)
            throws IOException {
        try (var machine = withDocuments()) {
            purge(machine);
        }
        Database database = new Database(root.resolve("db-0"), RocksSettings.defaults(), false);
        try {
            database.checkpoint(elsewhere.resolve("checkpoint"));
            assertThat(database.compact(List.of(KeyRange.ALL))).isFalse();
            assertThat(database.files().deletions()).isEqualTo(290);

            database.resumeCompactions();
            assertThat(database.compact(List.of(KeyRange.ALL))).isTrue();
            assertThat(database.files().deletions()).isZero();
        } finally {
            database.close();
        }
    }

    @Test
    @Tag("slow")
    void purgeOfAStoreWithSeveralLevelsIsCompactedInBoundedStepsWithFewFlushes()
            throws IOException {
        int stepBytes = 1 << 20;
        RocksSettings small =
                RocksSettings.defaults()
                        .withOption("write_buffer_size", "128K")
                        .withOption("target_file_size_base", "128K")
                        .withOption("max_bytes_for_level_base", "256K")
                        .withOption("max_compaction_bytes", "" + stepBytes)
                        .withOption("max_log_file_size", "100M");
        try (var machine = new ScriptedMachine(root, small)) {
            machine.open();
            for (long from = 0; from < 2_000; from += 10) {
                long first = from;
                change(
                        machine,
                        10,
                        (tx, id) -> tx.put(DOCUMENTS, first + id, randomBytes(first + id, 10_000)));
            }
            machine.sync();
            change(
                    machine,
                    1_000,
                    (tx, id) -> {
                        tx.delete(DOCUMENTS, 2 * id);
                        tx.put(QUEUE, id, "receipt");
                    });
            machine.sync();

            ObjLongConsumer<Transaction> edit =
                    (tx, id) -> tx.put(DOCUMENTS, 40 * id + 1, Payload.EMPTY);
            int logged = log().length();
            awaitBackgroundWork()
                    .until(
                            () -> {
                                change(machine, 50, edit);
                                return tableBytes() < 10_500_000;
                            });
            assertThat(log().substring(logged).lines())
                    .filteredOn(line -> line.matches(".*\\[default].*flush table #\\d+: started"))
                    .hasSizeLessThanOrEqualTo(3);
            machine.run(tx -> assertThat(tx.scan(DOCUMENTS)).hasSize(1_000));
        }
        assertThat(
                        Pattern.compile("\"input_data_size\": (\\d+)")
                                .matcher(log())
                                .results()
                                .map(found -> Long.parseLong(found.group(1))))
                .isNotEmpty()
                .allMatch(input -> input < 3 * stepBytes);
    }

    @Test
    void purgeDoesNotRewriteATableBetweenItsDeletionsAndItsWrites() throws IOException {
        Table<Long, Payload> kept = Table.of("kept", Table.LONG, Table.BYTES);
        RocksSettings small =
                RocksSettings.defaults()
                        .withOption("target_file_size_base", "128K")
                        .withOption("max_bytes_for_level_base", "4M")
                        .withOption("level0_file_num_compaction_trigger", "2");
        try (var machine = new ScriptedMachine(root, small)) {
            machine.open();
            for (var table : List.of(DOCUMENTS, kept)) {
                change(machine, 300, (tx, id) -> tx.put(table, id, randomBytes(id, 10_000)));
                change(machine, 1, (tx, id) -> tx.put(QUEUE, id, "so that the files overlap"));
                machine.sync();
            }
            awaitBackgroundWork().until(() -> tableFiles() > 40 && tableBytes() < 6_500_000);
            List<Path> before = TableFiles.tableFiles(root.resolve("db-0"));
            change(
                    machine,
                    300,
                    (tx, id) -> {
                        tx.delete(DOCUMENTS, id);
                        tx.put(QUEUE, id, "receipt");
                    });
            machine.sync();

            awaitBackgroundWork().until(() -> tableBytes() < 3_500_000);
            awaitChecks();
            assertThat(before).filteredOn(Files::exists).hasSizeGreaterThan(before.size() / 3);
        }
    }

    @Test
    @Tag("slow")
    void closeDoesNotWaitForTheCompactionsOfOtherStores(@TempDir Path others) throws IOException {
        var machine = withDocuments();
        Env env = Env.getDefault().setBackgroundThreads(2, Priority.LOW);
        try (var first = slowlyCompacting(others.resolve("first"));
                var second = slowlyCompacting(others.resolve("second"))) {
            awaitBackgroundWork().until(() -> env.getThreadPoolQueueLen(Priority.LOW) == 0);
            purge(machine);
            machine.sync();
            awaitBackgroundWork().until(() -> env.getThreadPoolQueueLen(Priority.LOW) > 0);

            Thread.currentThread().interrupt();
            machine.close();

            assertThat(Thread.interrupted()).isTrue();
            assertThat(env.getBackgroundThreads(Priority.LOW)).isEqualTo(2);
            for (var other : List.of(first, second)) {
                assertThat(other.store.batch().database().files().levels().get(0)).hasSize(2);
            }
        } finally {
            machine.close();
        }
    }

    @Test
    @Tag("slow")
    void rewriteTakesItsTurnInALongQueueOfCompactions(@TempDir Path others) throws IOException {
        Env env = Env.getDefault().setBackgroundThreads(2, Priority.LOW);
        try (var machine = withDocuments()) {
            List<ScriptedMachine> busy = new ArrayList<>();
            try {
                for (int i = 0; i < 4; i++) {
                    busy.add(slowlyCompacting(others.resolve("store-" + i)));
                }
                awaitBackgroundWork().until(() -> env.getThreadPoolQueueLen(Priority.LOW) == 2);

                purge(machine);
                machine.sync();

                awaitBackgroundWork().until(() -> env.getThreadPoolQueueLen(Priority.LOW) == 3);
            } finally {
                busy.forEach(ScriptedMachine::close);
            }
        }
    }

    /** Returns a store whose compaction of level 0 takes half a minute. */
    private static ScriptedMachine slowlyCompacting(Path directory) throws IOException {
        try (var machine = ScriptedMachine.opened(directory)) {
            for (int rows : new int[] {3_000, 10}) {
                change(machine, rows, (tx, id) -> tx.put(DOCUMENTS, id, randomBytes(id, 10_000)));
                machine.sync();
            }
        }
        RocksSettings slow =
                RocksSettings.defaults()
                        .withOption("level0_file_num_compaction_trigger", "2")
                        .withOption("rate_limiter_bytes_per_sec", "1M");
        var machine = new ScriptedMachine(directory, slow);
        machine.open();
        return machine;
    }

    @Test
    void busyQueueNeitherFlushesNorRewritesOtherTables() throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            machine.run(tx -> tx.put(QUEUE, -1L, "stuck"));
            for (int round = 0; round < 3; round++) {
                for (int poll = 0; poll < 3; poll++) {
                    machine.run(tx -> tx.put(ScriptedMachine.TEXT, "other", "row"));
                    fillAndDrain(machine, (3L * round + poll) * 2_000, 2_000);
                    machine.run(tx -> assertThat(tx.scan(QUEUE)).hasSize(1));
                }
                machine.sync();
            }
            awaitChecks();

            assertThat(tableFiles()).as("one for each sync and column family").isEqualTo(6);
        }
    }
}
