package dev.lockstep.raft.storage;

import static dev.lockstep.raft.storage.Samples.CLUSTER;
import static dev.lockstep.raft.storage.Samples.NODE;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.io.FileSystemDisk;
import dev.lockstep.raft.storage.io.IoExecutors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application's disk or file system sees no thread locals of the host's starter. */
class DiskThreadLocalsTest {
    private static final InheritableThreadLocal<String> TENANT = new InheritableThreadLocal<>();

    private final CompletableFuture<String> seen = new CompletableFuture<>();

    @BeforeEach
    void setTenant() {
        TENANT.set("application");
    }

    @AfterEach
    void clearTenant() {
        TENANT.remove();
    }

    @Test
    void whileTheLogOpens(@TempDir Path log, @TempDir Path snapshots) throws IOException {
        Disk volume = FileSystemDisk.in(snapshots);
        DelegatingDisk observed =
                () -> {
                    seen.complete(TENANT.get());
                    return volume;
                };

        FileStorage.in(log).withSnapshotDisk(observed).open(CLUSTER, NODE).close();

        assertThat(seen).isCompletedWithValue(null);
    }

    @Test
    void whileASegmentIsPrepared() throws Exception {
        IoExecutors.THREADS.preparing().execute(() -> seen.complete(TENANT.get()));

        assertThat(seen.get(1, MINUTES)).isNull();
    }
}
