package dev.lockstep.raft.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WindowsFilesTest {
    @TempDir Path directory;

    @Test
    void directIoIsNotUsedOnWindows() {
        assertThat(DirectOption.find(false)).hasToString("DIRECT");
        assertThatThrownBy(() -> DirectOption.find(true))
                .isInstanceOf(UnsupportedOperationException.class);
    }

    @Test
    void deletedFileStaysReadableAndItsNameIsFree() throws IOException {
        Path file = Files.writeString(directory.resolve("f"), "old");
        try (InputStream reader = Files.newInputStream(file)) {
            WindowsDeletion.delete(file);
            Files.writeString(file, "new");
            assertThat(reader).hasContent("old");
        }
        assertThat(directory.toFile().list()).containsExactly("f");
    }

    @Test
    void deletingAMissingFileFails() {
        assertThatThrownBy(() -> WindowsDeletion.delete(directory.resolve("f")))
                .isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void leftoverOfACrashIsIgnoredAndThenDeleted() throws IOException {
        Files.createFile(directory.resolve("deleted-" + UUID.randomUUID() + ".tmp"));
        Files.createFile(directory.resolve("deleted-by-hand.tmp"));
        assertThat(FileSystemDisk.at(directory).list()).containsExactly("deleted-by-hand.tmp");
        WindowsDeletion.deleteLeftovers(directory);
        assertThat(directory.toFile().list()).containsExactly("deleted-by-hand.tmp");
    }
}
