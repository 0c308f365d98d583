package dev.lockstep.raft.runtime.strategy;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.files.CopySpace;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Consumer;

/**
 * The snapshots of a store that is copied as a stream. A routine snapshot only refers to the store.
 * A copy holds all of it, and so must leave the store enough free space.
 */
public class StreamStrategy extends MemoryStrategy {
    public StreamStrategy(GroupId group, SnapshotStore store, DurableStateMachine machine) {
        super(group, store, machine);
    }

    @Override
    public boolean hasOwnStore() {
        return true;
    }

    @Override
    public boolean isCopy(SnapshotMeta meta) {
        return !meta.byReference();
    }

    @Override
    public Receipt receive(SnapshotId id, long offset, Payload bytes) throws IOException {
        if (offset == 0) {
            store.abandon(group);
            CopySpace.check(id.bytes(), 0, store.usableBytes());
        }
        return super.receive(id, offset, bytes);
    }

    @Override
    public boolean keepsOlder(SnapshotId id, Consumer<SnapshotMeta> found) {
        try (InputStream in = open(id)) {
            SnapshotMeta meta = new SnapshotReader(in, "snapshot " + id).meta();
            if (isCopy(meta)) {
                found.accept(meta);
            }
            return isCopy(meta);
        } catch (IOException e) {
            return false;
        }
    }
}
