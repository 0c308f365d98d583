package com.example.inventory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.FileSnapshot;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Samples for a service that comes from another Raft library. */
final class Migration {
    private Migration() {}

    static <T> CompletableFuture<T> readIndex(RaftGroup group, Supplier<T> reader, Executor pool) {
        return group.read(Payload.EMPTY).thenApplyAsync(ignored -> reader.get(), pool);
    }

    static SnapshotSource whenWritten(CompletableFuture<Path> directory) {
        CompletableFuture<FileSnapshot> files = directory.thenApply(FileSnapshot::ofOwn);
        return new SnapshotSource() {
            @Override
            public void writeTo(DataOutputStream out) throws IOException {
                files.join().writeTo(out); // does not run on the apply thread
            }

            @Override
            public void close() {
                var unused = files.thenAccept(FileSnapshot::close); // deletes the directory
            }
        };
    }
}
