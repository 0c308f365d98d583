package dev.lockstep.raft.testkit.safety;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.WrittenLog;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.StoredReplica;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks a log store's writes and recoveries against what it previously wrote and synced. */
final class WatchedLogStore implements LogStore {
    private static final long BYTES_PER_SYNC = 256;

    private final SafetyChecker checker;
    private final NodeId node;
    private final LogStore store;

    /** Whether a vote was appended since the last sync. */
    private boolean votes;

    private boolean appendsMeanwhile;

    /**
     * The groups whose replicas this process has recovered. For any other, the checker still holds
     * the previous process's unsynced writes, which a sync does not bring back.
     */
    private final Set<GroupRecord> recovered = new LinkedHashSet<>();

    WatchedLogStore(SafetyChecker checker, NodeId node, LogStore store) {
        this.checker = checker;
        this.node = node;
        this.store = store;
    }

    @Override
    public void prefetch(List<ReplicaWrite> writes) {
        store.prefetch(writes);
    }

    @Override
    public HostIdentity identity() {
        return store.identity();
    }

    @Override
    public RecoveredReplica replica(GroupId group, boolean asWitness) throws IOException {
        RecoveredReplica replica = store.replica(group, asWitness);
        GroupRecord record = checker.group(group);
        recovered.add(record);
        checker.breachIfAny(record.recovered(node, replica));
        return replica;
    }

    @Override
    public void makeReplicas(Map<GroupId, Boolean> asWitness) throws IOException {
        store.makeReplicas(asWitness);
    }

    @Override
    public List<StoredReplica> replicas() {
        return store.replicas();
    }

    @Override
    public boolean holds(long group) {
        return store.holds(group);
    }

    @Override
    public void remove(GroupId group) throws IOException {
        GroupRecord record = checker.group(group);
        List<StoredReplica> kept = store.replicas();
        record.wiped(node); // recorded first, as in append
        store.remove(group);
        for (StoredReplica replica : kept) {
            if (replica.group().equals(group)) {
                record.removed(replica.replica());
            }
        }
    }

    @Override
    public void append(ReplicaWrite write) throws IOException {
        if (appendsMeanwhile) {
            checker.hit("appended while a sync runs");
        }
        // Record first: the write may take effect even if the call crashes.
        checker.breachIfAny(checker.group(write.group()).wrote(node, write));
        HardState hardState = write.hardState();
        try {
            store.append(write);
            votes |= hardState != null && hardState.vote() != null;
        } catch (DiskFullException e) {
            checker.group(write.group()).refused(node, store.written(write.group()));
            throw e;
        }
    }

    @Override
    public WrittenLog written(GroupId group) {
        return store.written(group);
    }

    @Override
    public @Nullable DiskFullException diskFull() {
        return store.diskFull();
    }

    @Override
    public void lookForRoom() throws IOException {
        store.lookForRoom();
    }

    @Override
    public void sync() throws IOException {
        recovered.forEach(group -> group.syncingAll(node));
        store.sync();
        synced();
    }

    @Override
    public void sync(Appending meanwhile) throws IOException {
        recovered.forEach(group -> group.syncingAll(node));
        store.sync(
                () -> {
                    recovered.forEach(group -> group.syncing(node));
                    appendsMeanwhile = true;
                    meanwhile.append();
                    appendsMeanwhile = false;
                });
        synced();
    }

    /** Returns a small limit, so that appends often overlap a sync. */
    @Override
    public long bytesPerSync() {
        return Math.min(store.bytesPerSync(), BYTES_PER_SYNC);
    }

    private void synced() {
        recovered.forEach(group -> group.synced(node));
        if (votes && store.diskFull() != null) {
            checker.hit("full disk: a vote is written");
        }
        votes = false;
    }

    @Override
    public List<Entry> read(GroupId group, long from, int maxBytes) throws IOException {
        List<Entry> entries = store.read(group, from, maxBytes);
        checker.breachIfAny(checker.group(group).read(node, entries));
        return entries;
    }

    @Override
    public void recordFault(@Nullable GroupId group, Fault fault) throws IOException {
        store.recordFault(group, fault);
    }

    @Override
    public @Nullable Fault recordedFault(GroupId group) {
        return store.recordedFault(group);
    }

    @Override
    public void recordDifference(GroupId group, OptionalLong scheme) throws IOException {
        store.recordDifference(group, scheme);
    }

    @Override
    public OptionalLong recordedDifference(GroupId group) {
        return store.recordedDifference(group);
    }

    @Override
    public void recordHash(GroupId group, Payload record) throws IOException {
        store.recordHash(group, record);
    }

    @Override
    public Payload recordedHash(GroupId group) {
        return store.recordedHash(group);
    }

    @Override
    public void recordCapabilities(Payload record) throws IOException {
        store.recordCapabilities(record);
    }

    @Override
    public Payload recordedCapabilities() {
        return store.recordedCapabilities();
    }

    @Override
    public PeerBoots peerBoots() {
        return store.peerBoots();
    }

    @Override
    public boolean isCopy(GroupId group, Entry entry) {
        return store.isCopy(group, entry);
    }

    @Override
    public List<GroupId> crowding() {
        return store.crowding();
    }

    @Override
    public boolean isFull() {
        return store.isFull();
    }

    @Override
    public long limitBytes() {
        return store.limitBytes();
    }

    @Override
    public long usedBytes() {
        return store.usedBytes();
    }

    @Override
    public long usedBytes(GroupId group) {
        return store.usedBytes(group);
    }

    @Override
    public boolean isFreeing() {
        return store.isFreeing();
    }

    @Override
    public SnapshotStore snapshots() {
        return new WatchedSnapshots(checker, node, store.snapshots());
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
