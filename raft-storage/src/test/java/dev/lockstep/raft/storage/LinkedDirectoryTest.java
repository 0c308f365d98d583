package dev.lockstep.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
class LinkedDirectoryTest {
    @TempDir Path root;

    private LogStore open(String path) throws IOException {
        return FileStorage.in(root.resolve(path))
                .withSegmentBytes(64 << 10)
                .open(Samples.CLUSTER, Samples.NODE);
    }

    private void link() throws IOException {
        Files.createDirectories(root.resolve("disk/volume/lost+found"));
        Files.createSymbolicLink(root.resolve("link"), root.resolve("disk/volume"));
    }

    @Test
    void everyPathToAVolumeSharesItsLock() throws IOException {
        link();
        LogStore store = open("link");
        try (store) {
            assertThatThrownBy(() -> open("link/../volume")).hasMessageContaining("another host");
        }
        assertThat(root.resolve("volume")).doesNotExist();
        assertThat(root.resolve("link/lost+found")).isDirectory();
    }

    @Test
    void dataAtTheLexicalPathIsNeverAbandoned() throws IOException {
        link();
        open("data").close();
        try (LogStore store = open("link/../data")) {
            assertThat(store.identity().boot()).isEqualTo(2);
        }
        open("disk/data").close();
        assertThatThrownBy(() -> open("link/../data")).hasMessageContaining("both hold");
    }

    @Test
    void danglingLinkIsRefused() throws IOException {
        Files.createSymbolicLink(root.resolve("link"), root.resolve("unmounted"));
        assertThatThrownBy(() -> open("link/data")).hasMessageContaining("Mount or create");
        assertThat(root.resolve("unmounted")).doesNotExist();
    }
}
