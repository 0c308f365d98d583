package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.Fsyncs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoreDirectoryTest {
    @TempDir Path temporary;
    @TempDir Path checkpoint;

    @ParameterizedTest
    @ValueSource(strings = {"", "db-7", "..", "db-0/"})
    void pointerToNoDatabaseIsRefused(String name) throws IOException {
        StoreDirectory files = new StoreDirectory(temporary);
        StoreDirectory.create(files.first());
        Files.writeString(temporary.resolve("ACTIVE"), name);

        assertThatThrownBy(files::active).hasMessageContaining("names no database");
    }

    @Test
    void leftoversAreFoundAndTheirNamesAreNotReused() throws IOException {
        Path root = temporary.toRealPath();
        Path leftover = Files.createDirectory(root.resolve("db-1"));
        Files.createDirectory(root.resolve("db-backup"));
        StoreDirectory files = new StoreDirectory(root);
        Path active = StoreDirectory.create(files.next());

        assertThat(active).hasFileName("db-2");
        assertThat(files.databasesOtherThan(active)).containsExactly(leftover);
        Path discarded = StoreDirectory.discard(leftover);
        assertThat(files.discarded()).containsExactly(discarded);
        StoreDirectory.delete(discarded);
        assertThat(files.discarded()).isEmpty();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "directories cannot be synced")
    void restoredDatabaseIsDurableBeforeItBecomesActive() throws Throwable {
        Path root = temporary.toRealPath();
        Path table = Files.writeString(checkpoint.resolve("1.sst"), "rows");
        Path manifest = Files.writeString(checkpoint.resolve("MANIFEST"), "files");
        Path database = root.resolve("a/store/db-1");

        assertThat(
                        Fsyncs.during(
                                root,
                                () -> {
                                    StoreDirectory files = new StoreDirectory(database.getParent());
                                    StoreDirectory.copy(checkpoint, files.next());
                                    files.activate(database);
                                    assertThat(files.active()).isEqualTo(database);
                                }))
                .containsExactly(
                        "sync .",
                        "sync a",
                        "sync a/store/db-1/1.sst",
                        "sync a/store/db-1/MANIFEST",
                        "sync a/store/db-1",
                        "write a/store/ACTIVE.tmp",
                        "sync a/store/ACTIVE.tmp",
                        "sync a/store",
                        "sync a/store");
        assertThat(Files.isSameFile(table, database.resolve("1.sst"))).as("linked").isTrue();
        assertThat(Files.isSameFile(manifest, database.resolve("MANIFEST"))).as("linked").isFalse();
    }
}
