package dev.lockstep.raft.testkit.safety;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Records the snapshots that a replica takes or downloads; it must recover no others. */
final class WatchedSnapshots implements SnapshotStore {
    private final SafetyChecker checker;
    private final NodeId node;
    private final SnapshotStore store;

    WatchedSnapshots(SafetyChecker checker, NodeId node, SnapshotStore store) {
        this.checker = checker;
        this.node = node;
        this.store = store;
    }

    @Override
    public SnapshotId write(GroupId group, SnapshotMeta meta, Content content) throws IOException {
        // Record first: the write may take effect even if the call crashes.
        checker.group(group).snapshot(node, meta.position());
        return store.write(group, meta, content);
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
    public void keepDiverged(GroupId group, SnapshotMeta meta, Content content) throws IOException {
        store.keepDiverged(group, meta, content); // not recorded, so recovering it is a violation
    }

    @Override
    public @Nullable InputStream openDiverged(GroupId group) throws IOException {
        return store.openDiverged(group);
    }

    @Override
    public void receive(GroupId group, SnapshotId id, long offset, Payload bytes)
            throws IOException {
        checker.group(group).snapshot(node, id.position());
        store.receive(group, id, offset, bytes);
    }

    @Override
    public @Nullable SnapshotMeta prove(GroupId group, SnapshotId id) throws IOException {
        return store.prove(group, id);
    }

    @Override
    public List<SnapshotId> list(GroupId group) throws IOException {
        return store.list(group);
    }

    @Override
    public void abandon(GroupId group) throws IOException {
        store.abandon(group);
    }

    @Override
    public void suspend(GroupId group) throws IOException {
        store.suspend(group);
    }

    @Override
    public @Nullable PartialSnapshot interrupted(GroupId group) {
        return store.interrupted(group);
    }

    @Override
    public InputStream open(GroupId group, SnapshotId id) throws IOException {
        return store.open(group, id);
    }

    @Override
    public Payload read(GroupId group, SnapshotId id, long offset, int maxBytes)
            throws IOException {
        return store.read(group, id, offset, maxBytes);
    }

    @Override
    public void delete(GroupId group, LogPosition position) throws IOException {
        store.delete(group, position);
    }

    @Override
    public void setAside(GroupId group, LogPosition position) throws IOException {
        store.setAside(group, position);
    }
}
