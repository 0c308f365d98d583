package dev.lockstep.raft.rocksdb;

import static dev.lockstep.raft.rocksdb.ScriptedMachine.opened;
import static dev.lockstep.raft.rocksdb.TableFiles.fileOfRows;
import static dev.lockstep.raft.rocksdb.TableFiles.flipByte;
import static dev.lockstep.raft.rocksdb.TableFiles.tableFiles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.StoreFullException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.RocksDB;

@Timeout(30)
class RocksStoreTest {
    @TempDir Path root;

    @Test
    void restoreSwitchesAtTheCommitAndQueriesKeepTheirView() throws Exception {
        try (var source = opened(root.resolve("a"));
                var target = opened(root.resolve("b"))) {
            source.store("new", 1);
            source.checkpoint(root.resolve("checkpoint"));
            target.store("old", 2);
            target.restoreCheckpoint(root.resolve("checkpoint"));
            assertThat(target.contents()).isEqualTo("new");
            assertThat(target.open()).extracting(Note::key).containsExactly(2L);
            assertThat(root.resolve("b/db-1")).doesNotExist();

            var query = target.prepareQuery(Payload.EMPTY);
            target.store("later", 2);
            target.restoreCheckpoint(root.resolve("checkpoint"));
            target.commit(List.of(new Note(3, Payload.of("x"))));
            assertThat(notesAfterCrash(root.resolve("b"))).containsExactly(3L);
            assertThat(query.run().asString()).isEqualTo("old");
            query.close();
            assertThat(root.resolve("b/db-0")).doesNotExist();
            assertThat(target.contents()).isEqualTo("new");
            assertThat(target.stateHash()).isEqualTo(source.stateHash());
        }
    }

    @Test
    void replacedAbandonedAndFailedDatabasesAreClosedAndDeleted() throws Exception {
        Path store = root.resolve("store");
        Path checkpoint = root.resolve("checkpoint");
        Files.createDirectories(store.resolve("discarded-before-a-crash/files"));
        RocksMemory memory = RocksMemory.ofBytes(8 << 20);
        try (var machine = new ScriptedMachine(store, memory)) {
            machine.open();
            machine.store("row", 1);
            machine.sync();
            machine.checkpoint(checkpoint);
            machine.restoreCheckpoint(checkpoint);
            machine.restoreCheckpoint(checkpoint);
            machine.commit(List.of());
            assertThat(store.resolve("db-0")).as("replaced").doesNotExist();
            assertThat(store.resolve("db-1")).as("abandoned").doesNotExist();

            Files.delete(checkpoint.resolve("CURRENT"));
            assertThatThrownBy(() -> machine.restoreCheckpoint(checkpoint))
                    .isInstanceOf(IOException.class);
            assertThat(machine.contents()).isEqualTo("row");
        }
        assertThat(Directories.list(store))
                .containsExactly(store.resolve("ACTIVE"), store.resolve("db-2"));
        assertThat(memory.usedBytes()).as("memory of open databases").isZero();
    }

    @Test
    void storeWithCorruptNotesIsClosedAndNamesTheRemedy() throws Exception {
        RocksMemory memory = RocksMemory.ofBytes(8 << 20);
        try (var machine = new ScriptedMachine(root, memory)) {
            machine.open();
            machine.commit(List.of(new Note(1, Payload.of("note"))));
            machine.sync();
            flipByte(tableFiles(root.resolve("db-0")).get(0));

            assertThatThrownBy(machine::open).hasMessageContaining("lockstep reset");
            assertThat(memory.usedBytes()).isZero();
        }
    }

    @Test
    void viewOfAConcurrentQueryEndsWithIt() throws Exception {
        Store store = new Store(root, RocksSettings.defaults());
        store.open();
        try {
            var query = store.prepare(new DeclaredTables(getClass(), List.of()), view -> view);
            ReadView view = query.run();
            assertThatThrownBy(() -> view.get(Payload.EMPTY)).hasMessageContaining("valid only");
            assertThat(snapshots(store)).isOne();
            query.close();
            assertThat(snapshots(store)).isZero();
        } finally {
            store.close();
        }
    }

    private static long snapshots(Store store) {
        return store.batch()
                .database()
                .measure(db -> db.getLongProperty("rocksdb.num-snapshots"))
                .orElseThrow();
    }

    @Test
    void syncMakesCommitsDurable() throws Exception {
        try (var machine = opened(root.resolve("a"))) {
            machine.store("synced", 1);
            machine.sync();
            assertThat(notesAfterCrash(root.resolve("a"))).containsExactly(1L);
        }
    }

    /** Commits without rows make the two column families number their write buffers differently. */
    @Test
    void syncDuringAFlushCoversACommitWithoutRows() throws Exception {
        Path store = root.resolve("a");
        RocksSettings settings = // a compaction would change the files while they are copied
                RocksSettings.defaults()
                        .withMemory(RocksMemory.ofBytes(64 << 20))
                        .withOption("level0_file_num_compaction_trigger", "20");
        try (var machine = new ScriptedMachine(store, settings)) {
            machine.open();
            for (long note = 1; note <= 3; note++) {
                machine.commit(List.of(new Note(1, Payload.of(note))));
                machine.sync();
            }
            for (long round = 1; round <= 3; round++) {
                // A full write buffer starts a flush, which the next commit and sync overtake.
                for (int i = 0; i < 17; i++) {
                    byte[] value = new byte[1 << 20];
                    new SplittableRandom(i).nextBytes(value);
                    Payload key = Payload.of(i);
                    machine.run(tx -> tx.put(key, Payload.wrap(value)));
                }
                machine.commit(List.of());
                machine.commit(List.of(new Note(10 + round, Payload.of("x"))));
                machine.sync();

                assertThat(notesAfterCrash(store)).contains(10 + round);
            }
        }
    }

    @Test
    void syncOfAnUnchangedStoreWritesNoFile() throws Exception {
        try (var machine = opened(root)) {
            machine.store("row", 1);
            machine.sync();
            List<Path> tables = tableFiles(root.resolve("db-0"));
            machine.sync();
            machine.open();
            machine.sync();

            assertThat(tableFiles(root.resolve("db-0"))).isEqualTo(tables);
        }
    }

    @Test
    void pendingWritesCountDeletionsAndEndWithTheCommit() throws Exception {
        try (var machine = opened(root)) {
            machine.run(tx -> tx.put(Payload.of("key"), Payload.wrap(new byte[1000])));
            assertThat(machine.pendingWriteBytes()).isBetween(1003L, 1200L);
            machine.commit(List.of());
            assertThat(machine.pendingWriteBytes()).isZero();
            machine.run(tx -> tx.delete(Payload.of("key")));
            assertThat(machine.pendingWriteBytes()).isBetween(50L, 200L);
        }
    }

    @Test
    void corruptionIsReportedUntilTheFileIsIntactOrReplaced() throws Exception {
        try (var machine = opened(root)) {
            machine.store("row", 1);
            machine.sync();
            assertThat(machine.storeReport().corruption()).isNull();
            Path rows = fileOfRows(root.resolve("db-0"));
            flipByte(rows);
            machine.open();
            assertThatThrownBy(machine::contents).hasMessageContaining("checksum mismatch");
            assertThat(machine.storeReport().corruption()).contains("checksum mismatch");
            machine.open();
            assertThat(machine.storeReport().corruption()).as("after a restart").isNotNull();

            flipByte(rows);
            machine.open();
            assertThat(machine.storeReport().corruption()).as("intact again").isNull();

            flipByte(rows);
            assertThatThrownBy(machine::contents).hasMessageContaining("checksum mismatch");
            machine.clear();
            assertThat(machine.storeReport().corruption()).as("replaced").isNull();
        }
        assertThat(Directories.list(root))
                .containsExactly(root.resolve("ACTIVE"), root.resolve("db-1"));
    }

    @Test
    void checkOfTablesDoesNotBlameTheReleaseForCorruption() throws Exception {
        try (var machine = opened(root)) {
            machine.store("row", 1);
            machine.sync();
            flipByte(fileOfRows(root.resolve("db-0")));
            machine.open();
            machine.checkData();
            assertThat(machine.storeReport().corruption()).contains("checksum mismatch");
        }
    }

    @Test
    void damagedCheckpointCountsOnlyIfTheStoreSharesItsFile() throws Exception {
        try (var machine = opened(root.resolve("store"))) {
            machine.store("row", 1);
            machine.checkpoint(root.resolve("checkpoint"));
            Path shared = fileOfRows(root.resolve("checkpoint"));
            Path namesake = Files.copy(shared, root.resolve(shared.getFileName()));

            flipByte(namesake);
            assertThatThrownBy(() -> machine.verifyCheckpointFile(namesake))
                    .hasMessageContaining("checksum mismatch");
            assertThat(machine.storeReport().corruption()).isNull();

            flipByte(shared);
            assertThatThrownBy(() -> machine.verifyCheckpointFile(shared))
                    .hasMessageContaining("checksum mismatch");
            assertThat(machine.storeReport().corruption()).contains("checksum mismatch");
        }
    }

    @Test
    void corruptionThatACompactionMeetsIsReported() throws Exception {
        try (var machine = opened(root)) {
            for (int files = 1; files <= 4; files++) {
                if (files == 4) { // the next file starts a compaction
                    flipByte(fileOfRows(root.resolve("db-0")));
                }
                machine.store("a" + files, 1);
                machine.store("z" + files, 1);
                try {
                    machine.sync();
                } catch (IOException compactionWasFirst) {
                    assertThat(files).isEqualTo(4);
                }
            }
            await().pollInterval(Duration.ofMillis(5))
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> machine.storeReport().corruption() != null);
            assertThatThrownBy(() -> machine.commit(List.of()))
                    .hasMessageContaining("checksum mismatch")
                    .isNotInstanceOf(StoreFullException.class);
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "no POSIX permissions")
    void newDirectoriesArePrivateAndExistingOnesAreUnchanged() throws Exception {
        Path existing = Files.createDirectory(root.resolve("existing"));
        Files.setPosixFilePermissions(existing, PosixFilePermissions.fromString("rwxr-xr-x"));
        try (RocksDB plain = RocksDB.open(root.resolve("plain").toString())) {
            RocksStateMachine.importDatabase(plain, existing);
        }
        assertThat(mode(existing)).isEqualTo("rwxr-xr-x");
        assertThat(mode(existing.resolve("db-1"))).isEqualTo("rwx------");
        try (var machine = opened(root.resolve("new"))) {
            assertThat(mode(root.resolve("new"))).isEqualTo("rwx------");
            assertThat(mode(machine.storeReport().directory())).isEqualTo("rwx------");
            machine.checkpoint(root.resolve("checkpoint"));
            machine.restoreCheckpoint(root.resolve("checkpoint"));
            machine.commit(List.of());
            assertThat(mode(root.resolve("new/db-1"))).isEqualTo("rwx------");
            machine.clear();
            assertThat(mode(root.resolve("new/db-2"))).isEqualTo("rwx------");
        }
    }

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    @Test
    void useAfterCloseThrows() throws Exception {
        var machine = opened(root);
        machine.store("row", 0);
        var query = machine.prepareQuery(Payload.EMPTY);
        assertThatThrownBy(
                        () -> machine.run(tx -> tx.scan(Table.RAW).forEach(row -> machine.close())))
                .hasMessageContaining("closed");
        for (ThrowingCallable use :
                List.<ThrowingCallable>of(
                        query::run,
                        machine::open,
                        machine::sync,
                        machine::clear,
                        machine::contents,
                        machine::snapshot,
                        machine::stateBytes,
                        () -> machine.commit(List.of()),
                        () -> machine.restoreCheckpoint(root))) {
            assertThatThrownBy(use)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("closed");
        }
        query.close();
        machine.close();
        try (var reopened = opened(root)) {
            assertThat(reopened.contents()).isEqualTo("row");
        }
    }

    @Test
    void secondOwnerAndLostPointerAreRefused() throws Exception {
        try (var machine = opened(root)) {
            machine.clear();
            machine.store("row", 0);
            assertThatThrownBy(() -> opened(root.resolve(".")))
                    .hasMessageContaining("its own directory");
        }
        Files.delete(root.resolve("ACTIVE"));
        assertThatThrownBy(() -> opened(root)).hasMessageContaining("is missing");
        assertThat(root.resolve("db-1")).isNotEmptyDirectory();
    }

    @Test
    void plainDatabaseIsRefusedInPlaceAndCanBeImported() throws Exception {
        Path plain = root.resolve("plain");
        Path store = root.resolve("store");
        try (RocksDB source = RocksDB.open(plain.toString())) {
            source.put(Payload.of("text/row").toByteArray(), Payload.of("row").toByteArray());
            assertThatThrownBy(() -> opened(plain)).hasMessageContaining("importDatabase");
            RocksStateMachine.importDatabase(source, store);
            assertThatThrownBy(() -> RocksStateMachine.importDatabase(source, store))
                    .hasMessageContaining("not empty");
            source.createColumnFamily(new ColumnFamilyDescriptor(new byte[] {'x'}));
            assertThatThrownBy(() -> RocksStateMachine.importDatabase(source, root.resolve("two")))
                    .hasMessageContaining("one column family");
        }
        try (var imported = opened(store);
                var written = opened(root.resolve("written"))) {
            assertThat(imported.hasExistingData()).isTrue();
            assertThat(written.hasExistingData()).isFalse();
            written.store("row", 0);
            assertThat(imported.contents()).isEqualTo("row");
            assertThat(imported.stateHash()).isEqualTo(written.stateHash());
        }
    }

    @Test
    void storesShareOneBudgetUntilTheLastCloses() throws Exception {
        RocksMemory memory = RocksMemory.ofBytes(8 << 20);
        try (var first = new ScriptedMachine(root.resolve("a"), memory);
                var second = new ScriptedMachine(root.resolve("b"), memory)) {
            first.open();
            second.open();
            for (var machine : List.of(first, second)) {
                machine.run(tx -> tx.put(Payload.EMPTY, Payload.wrap(new byte[900_000])));
                machine.commit(List.of());
            }
            assertThat(memory.usedBytes()).isBetween(1_800_000L, memory.limitBytes());
        }
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void idleStoresLeaveTheBudgetToBusyOnes() throws Exception {
        RocksMemory memory = RocksMemory.ofBytes(256 << 20);
        List<ScriptedMachine> machines = new ArrayList<>();
        try {
            long usedByFew = 0;
            for (int i = 0; i < 40; i++) {
                usedByFew = i == 25 ? memory.usedBytes() : usedByFew;
                machines.add(new ScriptedMachine(root.resolve("store" + i), memory));
                machines.get(i).open();
            }
            assertThat(memory.usedBytes() - usedByFew).isLessThan(1 << 20);
        } finally {
            machines.forEach(ScriptedMachine::close);
        }
    }

    @Test
    void budgetMayExceedTheAddressSpace() throws Exception {
        try (var machine = new ScriptedMachine(root, RocksMemory.ofBytes(Long.MAX_VALUE))) {
            machine.open();
            machine.store("row", 0);
            machine.sync();
            assertThat(machine.contents()).isEqualTo("row");
        }
    }

    /** Opens a copy of the files of a store that is still open. */
    private List<Long> notesAfterCrash(Path store) throws IOException {
        Path image = Files.createTempDirectory(root, "crash");
        String active =
                Files.readString(Files.copy(store.resolve("ACTIVE"), image.resolve("ACTIVE")))
                        .strip();
        Path copy = Files.createDirectory(image.resolve(active));
        List<Path> files = new ArrayList<>(Directories.list(store.resolve(active)));
        Collections.reverse(files); // the manifest first, before a running flush can add to it
        for (Path file : files) {
            try {
                Files.copy(file, copy.resolve(file.getFileName()));
            } catch (NoSuchFileException ignored) {
                // RocksDB deletes obsolete files in the background.
            }
        }
        try (var machine = new ScriptedMachine(image)) {
            return machine.open().stream().map(Note::key).toList();
        }
    }
}
