package dev.lockstep.raft.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Other processes are in {@link DirectoryLockIT}. */
@Isolated
class DirectoryLockTest {
    @TempDir Path directory;

    /** The file is taken away, so that it would be there again if anybody opened it. */
    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a deleted file may keep its name")
    void lockHolderNeverReopensTheLockFile() throws IOException {
        Path file = directory.resolve(DirectoryLock.FILE);
        try (Closeable held = DirectoryLock.exclusive(directory)) {
            assertThat(held).isNotNull();
            Files.delete(file);
            assertThat(DirectoryLock.exclusive(directory)).isNull();
            assertThat(DirectoryLock.shared(directory)).isNull();
            assertThat(file).doesNotExist();
        }
        try (Closeable held = DirectoryLock.exclusive(directory)) {
            assertThat(held).isNotNull();
        }
    }

    /** Somebody may try again and again, and whatever was opened can't be closed. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void theFileIsOpenedOnceWhenForeignCodeHoldsTheLock() throws IOException {
        Path open = Path.of("/proc/self/fd");
        assumeTrue(Files.isDirectory(open), "no list of open files here");
        DirectoryLock.exclusive(directory).close();
        Path file = directory.resolve(DirectoryLock.FILE);
        try (FileChannel unknown = FileChannel.open(file, StandardOpenOption.WRITE)) {
            assertThat(unknown.tryLock()).isNotNull();
            for (int i = 0; i < 3; i++) {
                assertThat(DirectoryLock.exclusive(directory)).isNull();
                assertThat(DirectoryLock.shared(directory)).isNull();
            }
            assertThat(timesOpen(open, file)).as("with that one").isEqualTo(2);
        }
        try (Closeable held = DirectoryLock.exclusive(directory)) {
            assertThat(held).isNotNull();
        }
        Files.delete(file);
        try (Closeable held = DirectoryLock.exclusive(directory)) {
            assertThat(held).isNotNull();
        }
    }

    private static int timesOpen(Path open, Path file) throws IOException {
        Path real = file.toRealPath();
        int times = 0;
        try (DirectoryStream<Path> all = Files.newDirectoryStream(open)) {
            for (Path each : all) {
                if (Files.isSymbolicLink(each) && Files.readSymbolicLink(each).equals(real)) {
                    times++;
                }
            }
        }
        return times;
    }
}
