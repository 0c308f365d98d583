package dev.lockstep.raft.spi;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class PrivateFilesTest {
    @TempDir Path directory;

    @Test
    void onlyTheOwnerHasAccess() throws IOException {
        Files.setAttribute(directory, "unix:mode", 0777);
        PrivateFiles.open(directory.resolve("opened"), CREATE, WRITE).close();

        assertThat(mode(directory.resolve("opened"))).isEqualTo(0600);
        assertThat(mode(PrivateFiles.createFile(directory.resolve("file")))).isEqualTo(0600);
        assertThat(mode(PrivateFiles.createDirectory(directory.resolve("data")))).isEqualTo(0700);
    }

    @Test
    void groupOfASharedVolumeKeepsItsAccessAtAnyDepth() throws IOException {
        Files.setAttribute(directory, "unix:mode", 02777);
        int allowedByUmask = mode(Files.createDirectory(directory.resolve("plain")));

        Path data = PrivateFiles.createDirectory(directory.resolve("data"));

        assertThat(mode(data)).isEqualTo(0770 & allowedByUmask);
        assertThat(mode(PrivateFiles.createFile(data.resolve("file"))))
                .isEqualTo(0660 & allowedByUmask);
    }

    @Test
    void existingDirectoryKeepsItsModeAndAFileIsNoDirectory() throws IOException {
        Files.setAttribute(directory, "unix:mode", 0755);
        Path file = Files.createFile(directory.resolve("file"));

        assertThat(mode(PrivateFiles.createDirectory(directory))).isEqualTo(0755);
        assertThatThrownBy(() -> PrivateFiles.createDirectory(file))
                .isInstanceOf(FileAlreadyExistsException.class);
    }

    @Test
    void fileSystemNeedsNoPosixPermissions() throws IOException {
        try (FileSystem zip =
                FileSystems.newFileSystem(directory.resolve("a.zip"), Map.of("create", "true"))) {
            Path data = PrivateFiles.createDirectory(zip.getPath("/data"));
            assertThat(PrivateFiles.createFile(data.resolve("file"))).isRegularFile();
        }
    }

    private static int mode(Path path) throws IOException {
        return (int) Files.getAttribute(path, "unix:mode") & 0777;
    }
}
