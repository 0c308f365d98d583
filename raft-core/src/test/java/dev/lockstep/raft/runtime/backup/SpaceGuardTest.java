package dev.lockstep.raft.runtime.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.spi.LogStore.Volume;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpaceGuardTest {
    private static final int MIB = 1 << 20;

    @TempDir Path directory;
    private final ByteArrayOutputStream file = new ByteArrayOutputStream();
    private long freeBytes = 20 * MIB;
    private int measurements;

    /** The log and the snapshots reserve 10 MiB together. */
    private InputStream source(long bytes) {
        return new SpaceGuard.LocalSource(
                InputStream.nullInputStream(),
                bytes,
                () -> {
                    measurements++;
                    long usable = freeBytes - file.size();
                    return List.of(
                            new Volume("log", usable, 100 * MIB, directory, 6 * MIB),
                            new Volume("snapshot", usable, 100 * MIB, directory, 4 * MIB));
                });
    }

    @Test
    void backupOfKnownSizeIsRefusedBeforeItIsWritten() throws IOException {
        SpaceGuard guard = new SpaceGuard(directory);
        guard.watch(source(10 * MIB), file, false);
        assertThatThrownBy(() -> guard.watch(source(10 * MIB + 1), file, false))
                .isInstanceOf(DiskFullException.class)
                .hasMessageContaining("needs 10 MiB of the 20 MiB");
    }

    @Test
    void compressedBackupStopsAtTheReserve() throws IOException {
        OutputStream out = new SpaceGuard(directory).watch(source(50 * MIB), file, true);
        for (int i = 0; i < 10; i++) {
            out.write(new byte[MIB]);
        }
        assertThatThrownBy(() -> out.write(new byte[MIB])).isInstanceOf(DiskFullException.class);
    }

    @Test
    void backupStopsWhenAnotherWriterTakesTheSpace() throws IOException {
        OutputStream out = new SpaceGuard(directory).watch(source(5 * MIB), file, false);
        out.write(new byte[MIB]);
        freeBytes = 11 * MIB;
        assertThatThrownBy(() -> out.write(new byte[MIB])).isInstanceOf(DiskFullException.class);
    }

    @Test
    void smallFilesShareTheirMeasurements() throws IOException {
        SpaceGuard guard = new SpaceGuard(directory);
        for (int i = 0; i < 10_000; i++) {
            guard.watch(source(100), file, false).write(new byte[100]);
        }
        assertThat(measurements).isBetween(10, 100);
    }
}
