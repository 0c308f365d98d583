package dev.lockstep.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.storage.io.DiskIo;
import dev.lockstep.raft.storage.io.FileSystemDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskAdaptersTest {
    /** The compiler would not notice a default method that the adapters fail to forward. */
    @Test
    void bothInterfacesHaveTheSameMethods() {
        assertThat(methods(DiskIo.class)).isEqualTo(methods(Disk.class));
        assertThat(methods(DiskIo.File.class)).isEqualTo(methods(Disk.File.class));
    }

    @Test
    void fileSystemDiskIsRecognizedAfterItWasExported(@TempDir Path directory) throws IOException {
        assertThat(DiskAdapters.internal(StorageInspection.writableDisk(directory)))
                .isInstanceOf(FileSystemDisk.class);
    }

    private static List<String> methods(Class<?> type) {
        return Arrays.stream(type.getMethods())
                .map(method -> method.getName() + Arrays.toString(method.getParameterTypes()))
                .sorted()
                .toList();
    }
}
