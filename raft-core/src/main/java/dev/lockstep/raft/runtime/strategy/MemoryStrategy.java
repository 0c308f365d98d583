package dev.lockstep.raft.runtime.strategy;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.plugin.StoreReads;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots of a state in memory. Each is one file with the whole state, in the host's store,
 * and only the newest is kept. The other strategies override what differs from this.
 */
public class MemoryStrategy implements SnapshotStrategy {
    protected final GroupId group;
    protected final SnapshotStore store;
    private final StateMachine machine;

    public MemoryStrategy(GroupId group, SnapshotStore store, StateMachine machine) {
        this.group = group;
        this.store = store;
        this.machine = machine;
    }

    @Override
    public boolean hasOwnStore() {
        return false;
    }

    @Override
    public SnapshotSource capture() throws IOException {
        return machine.snapshot();
    }

    @Override
    public boolean isCopy(SnapshotMeta meta) {
        return false;
    }

    @Override
    public boolean needsSyncToWrite(SnapshotMeta meta) {
        return meta.byReference();
    }

    @Override
    public long copyBytes(long stateBytes) {
        return stateBytes;
    }

    @Override
    public boolean writesConcurrently() {
        return store.writesConcurrently();
    }

    @Override
    public long usableBytes() throws IOException {
        return store.usableBytes();
    }

    @Override
    public SnapshotId write(SnapshotMeta meta, @Nullable SnapshotSource captured, Contents contents)
            throws IOException {
        return store.write(group, meta, contents.whole());
    }

    @Override
    public List<SnapshotId> list() throws IOException {
        return StoreReads.snapshots(store, group);
    }

    @Override
    public InputStream open(SnapshotId id) throws IOException {
        return store.open(group, id);
    }

    @Override
    public Payload read(SnapshotId id, long offset, int maxBytes) throws IOException {
        return store.read(group, id, offset, maxBytes);
    }

    @Override
    public Receipt receive(SnapshotId id, long offset, Payload bytes) throws IOException {
        store.receive(group, id, offset, bytes);
        return new Receipt.Stored(offset + bytes.size());
    }

    @Override
    public @Nullable SnapshotMeta prove(SnapshotId id) throws IOException {
        return store.prove(group, id);
    }

    @Override
    public void discardFailedDownload() throws IOException {}

    @Override
    public void abandon() throws IOException {
        store.abandon(group);
    }

    @Override
    public void suspend() throws IOException {
        store.suspend(group);
    }

    @Override
    public InputStream openSessions(SnapshotId id) throws IOException {
        return open(id);
    }

    @Override
    public boolean restore(SnapshotId id, InputStream state) throws IOException {
        machine.restore(new DataInputStream(state));
        return true;
    }

    @Override
    public void setAside(LogPosition position) throws IOException {
        store.setAside(group, position);
    }

    @Override
    public @Nullable PartialSnapshot interrupted() {
        return store.interrupted(group);
    }

    @Override
    public SnapshotMeta asStored(SnapshotMeta recovered) {
        return recovered;
    }

    @Override
    public boolean keepsOlder(SnapshotId id, Consumer<SnapshotMeta> found) {
        return false;
    }

    @Override
    public boolean needsSyncToDelete(LogPosition position) {
        return false;
    }

    @Override
    public void delete(LogPosition position) throws IOException {
        store.delete(group, position);
    }

    @Override
    public @Nullable ExpiringFiles expiringFiles() {
        return null;
    }
}
