package dev.lockstep.raft.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A crash must not take the whole directory, with votes in it. */
class FileSystemDiskTest {
    @TempDir private Path parent;
    private final List<Path> synced = new ArrayList<>();

    @Test
    void nameOfEachCreatedDirectoryIsDurable() throws IOException {
        Path directory = parent.resolve("a").resolve("b");
        FileSystemDisk.make(directory, synced::add);
        assertThat(directory).isDirectory();
        assertThat(synced).containsExactly(parent, parent.resolve("a"));
    }

    /** Who made it may have been killed before that, or not have cared. */
    @Test
    void nameOfAnExistingDirectoryIsSyncedToo() throws IOException {
        Path directory = parent.resolve("a");
        FileSystemDisk.make(directory, synced::add);
        synced.clear();
        FileSystemDisk.make(directory, synced::add);
        assertThat(synced).containsExactly(parent);
    }

    @Test
    void directoryWithAnUnreadableParentIsAccepted() throws IOException {
        FileSystemDisk.make(parent, failing(new AccessDeniedException("no")));
        assertThatThrownBy(() -> FileSystemDisk.make(parent, failing(new IOException("failed"))))
                .hasMessage("failed");
    }

    /** Some file systems on which others are mounted sync no directory. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void mountPointNeedsNoSyncOfItsParent() throws IOException {
        Path mounted = Path.of("/proc");
        assumeTrue(Files.isDirectory(mounted), "nothing is known to be mounted");
        FileSystemDisk.make(mounted, failing(new IOException("Invalid argument")));
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a deleted file may keep its name")
    void syncFailsOnceTheFileHasBeenDeleted() throws IOException {
        Path path = Files.createFile(parent.resolve("segment"));
        try (ChannelFile file = ChannelFile.open(path)) {
            file.sync();
            Files.delete(path);
            assertThatThrownBy(file::sync).hasMessageContaining("segment: deleted or moved");
        }
    }

    private static FileSystemDisk.Syncing failing(IOException why) {
        return path -> {
            throw why;
        };
    }
}
