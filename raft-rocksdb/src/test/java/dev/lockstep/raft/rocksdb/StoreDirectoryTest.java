package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class StoreDirectoryTest {
    @TempDir Path temporary;
    @TempDir Path checkpoint;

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
