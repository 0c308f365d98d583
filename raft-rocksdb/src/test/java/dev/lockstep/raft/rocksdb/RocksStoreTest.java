package dev.lockstep.raft.rocksdb;

import static dev.lockstep.raft.rocksdb.ScriptedMachine.opened;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
