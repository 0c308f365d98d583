package dev.lockstep.raft.rocksdb;

import static dev.lockstep.raft.rocksdb.ScriptedMachine.opened;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.RocksDB;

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
    void syncMakesCommitsDurable() throws Exception {
        try (var machine = opened(root.resolve("a"))) {
            machine.store("synced", 1);
            machine.sync();
            assertThat(notesAfterCrash(root.resolve("a"))).containsExactly(1L);
        }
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

    /** Opens a copy of the files of a store that is still open. */
    private List<Long> notesAfterCrash(Path store) throws IOException {
        Path image = Files.createTempDirectory(root, "crash");
        String active =
                Files.readString(Files.copy(store.resolve("ACTIVE"), image.resolve("ACTIVE")))
                        .strip();
        Path copy = Files.createDirectory(image.resolve(active));
        for (Path file : Directories.list(store.resolve(active))) {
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
