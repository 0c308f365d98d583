package dev.lockstep.raft.storage;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.model.WrittenLog;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.StoredReplica;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The open write-ahead log of all groups of a host. After the first failed write or sync, every later read and write fails with that cause.
 */
final class SharedLog implements LogStore {
    private static final Logger LOG = LoggerFactory.getLogger(SharedLog.class);

    /**
     * Above this size, a second batch costs less than leaving the CPU idle during the first.
     */
    private static final long BYTES_PER_SYNC = 1 << 20;

    /**
     * The number of free-space checks between repeated snapshot requests.
     */
    private static final int LOOKS_TO_ASK_AGAIN = 16;

    private final Disk disk;
    private final Closeable lock;
    private final HostIdentity identity;
    private final Replicas replicas;
    private final Segments segments;
    private final SegmentSupply supply;
    private final LogBound bound;
    private final RandomGenerator random;
    private final PeerMemory peers;
    private final LogWriter writer;
    private final EntryReader reader;
    private final RecordDraft draft = new RecordDraft();
    private final SnapshotFiles snapshots;
    private final DamagedSegments damaged;
    private final Cleaner cleaner;

    /**
     * Whether entries were dropped since the last search for free segments.
     */
    private boolean mayFree;

    /**
     * A segment that has left the log but whose file still has its name, or null.
     */
    private @Nullable Segment freeing;

    /**
     * Whether the file of {@link #freeing} may be recycled.
     */
    private boolean mayReuseFreeing;

    private int looks;

    private volatile @Nullable Throwable poison;

    SharedLog(
            Disk disk,
            Closeable lock,
            HostIdentity identity,
            Recovery recovery,
            SegmentSupply supply,
            LogBound bound,
            RandomGenerator random,
            PeerMemory peers,
            Helpers helpers)
            throws IOException {
        this.disk = disk;
        this.lock = lock;
        this.identity = identity;
        this.replicas = recovery.replicas();
        this.segments = new Segments(recovery.used());
        this.supply = supply;
        this.random = random;
        this.peers = peers;
        this.writer = new LogWriter(recovery, segments, supply, helpers);
        this.snapshots =
                new SnapshotFiles(
                        disk,
                        new SnapshotRoom(
                                disk, bound.segmentBytes(), () -> bound.isFull(segments.bytes())));
        this.reader = new EntryReader(disk, segments);
        this.bound = bound;
        this.damaged = recovery.damaged();
        damaged.found().forEach(segments::foundDamage);
        this.cleaner = new Cleaner(replicas, segments, writer, reader, bound, damaged);
    }

    /**
     * Makes the recovered state and replica resets durable in a new segment, after corruption.
     */
    void beginSegment() throws IOException {
        change(writer::beginSegment);
        replicas.setAfterDamage(false);
    }

    /**
     * Returns whether bootstrapping is blocked because unknown groups may have been lost.
     */
    boolean mayLackGroups() {
        return replicas.mayHaveGivenUpOthers();
    }

    /**
     * Records durably that no groups were lost other than the known ones.
     */
    void allowFounding() throws IOException {
        checkUsable();
        replicas.hasNoOthers();
        change(writer::beginSegment);
    }

    /**
     * See {@link LogWriter#limitBatches}.
     */
    void limitBatches(int blocks, int checkpointBlocks) {
        writer.limitBatches(blocks, checkpointBlocks);
    }

    @Override
    public HostIdentity identity() {
        return identity;
    }

    @Override
    public RecoveredReplica replica(GroupId group, boolean asWitness) throws IOException {
        checkUsable();
        change(writer::flush); // a full disk may have delayed this group's records
        ReplicaLog replica = replicas.find(group);
        if (replica == null) {
            replica = make(group, incarnation(asWitness));
            change(writer::flush);
        }
        if (replica.beganAnew() != null && replica.hardState().term() == 0) {
            change(() -> snapshots.setAside(group)); // they belong to the previous incarnation
        }
        SnapshotMeta snapshot;
        try {
            snapshot = snapshots.recover(group, replica.index().base());
        } catch (StorageException e) {
            if (e.fault().code() != Fault.Code.SNAPSHOT_CORRUPT) {
                throw e;
            }
            // Term, vote and log are intact, so the replica keeps its incarnation.
            return replica.recovered(null, Refusal.withoutState(group, e.fault()));
        }
        if (snapshot != null) {
            goOnBehind(snapshot, replica);
            dropLost(snapshot, replica);
        }
        return replica.recovered(snapshot, null);
    }

    @Override
    public void makeReplicas(Map<GroupId, Boolean> asWitness) throws IOException {
        checkUsable();
        for (Map.Entry<GroupId, Boolean> each : new TreeMap<>(asWitness).entrySet()) {
            if (replicas.find(each.getKey()) == null) {
                ReplicaLog unused = make(each.getKey(), incarnation(each.getValue()));
            }
        }
        change(writer::flush);
    }

    private UUID incarnation(boolean asWitness) {
        return asWitness ? Uuids.drawForWitness(random) : Uuids.draw(random);
    }

    /**
     * See {@link Replicas#former}.
     */
    SortedSet<Long> formerGroups() {
        return replicas.former();
    }

    /**
     * Creates replicas with their incarnations from another directory, which must never be opened again.
     * @param former the other directory's {@link #formerGroups}
     * @throws IllegalArgumentException if this directory was used before
     */
    void adopt(Map<GroupId, UUID> incarnations, SortedSet<Long> former) throws IOException {
        checkUsable();
        if (identity.boot() != 1 || replicas.size() != 0) {
            throw new IllegalArgumentException(disk + " is not new: a host has used it before");
        }
        for (long key : former) {
            if (key != Replicas.ANY_KEY) {
                change(() -> forget(key));
            }
        }
        for (Map.Entry<GroupId, UUID> each : new TreeMap<>(incarnations).entrySet()) {
            ReplicaLog unused = make(each.getKey(), each.getValue());
        }
        change(writer::flush);
        if (former.contains(Replicas.ANY_KEY)) {
            replicas.mayHaveOthers(Replicas.OTHERS_SAID_BEFORE);
            change(writer::beginSegment);
        }
    }

    /**
     * Writes a tombstone, which checkpoints repeat until the group is opened again.
     */
    private void forget(long key) throws IOException {
        writer.write(draft.removed(key));
        replicas.removed(key);
    }

    /**
     * Creates a replica, which is durable after the next flush.
     */
    private ReplicaLog make(GroupId group, UUID incarnation) throws IOException {
        ReplicaLog made =
                new ReplicaLog(
                        group,
                        new ReplicaId(identity.node(), incarnation),
                        new EntryIndex(LogPosition.ZERO, replicas.live()));
        made.setBeganAnew(replicas.whyAnew(group.key()));
        change(
                () -> {
                    writer.write(draft.replica(made));
                    replicas.add(made); // prevents a second REPLICA record for the group
                });
        return made;
    }

    /**
     * Restarts the log after the snapshot if it lacks the snapshot's position. A snapshot is durable before the log is compacted, and possibly before the entries that it covers. A crash can therefore leave a log that is too short or conflicts with it, and that log is not needed.
     */
    private void goOnBehind(SnapshotMeta snapshot, ReplicaLog replica) throws IOException {
        LogPosition position = snapshot.position();
        if (position.term() > replica.hardState().term()) {
            throw Refusal.gap(
                    disk,
                    SnapshotName.published(replica.group(), position),
                    "it has a later term than the log, whose latest is term " + replica.hardState().term() + ": the log has reverted to an older state");
        }
        if (!replica.index().holds(position)) {
            long first = replica.index().base().index() + 1;
            boolean isEmpty = replica.index().last().index() < first;
            change(
                    () -> {
                        append(
                                replica,
                                new ReplicaWrite(
                                        replica.group(),
                                        null,
                                        null,
                                        isEmpty ? 0 : first,
                                        position,
                                        List.of()));
                        writer.flush();
                    });
        }
    }

    /**
     * Compacts the log through the last lost entry that the snapshot covers.
     */
    private void dropLost(SnapshotMeta snapshot, ReplicaLog replica) throws IOException {
        LogPosition last = null;
        for (LogPosition lost : replica.index().lost()) {
            last = lost.index() <= snapshot.position().index() ? lost : last;
        }
        if (last != null) {
            LogPosition base = last;
            change(
                    () -> {
                        append(
                                replica,
                                new ReplicaWrite(replica.group(), null, null, 0, base, List.of()));
                        writer.flush();
                    });
        }
    }

    /**
     * {@inheritDoc}
     * @throws IllegalArgumentException if the write would make the log invalid: a gap, a lower term, a second vote or a truncation outside the log. None of the write is applied
     */
    @Override
    public void append(ReplicaWrite write) throws IOException {
        checkUsable();
        ReplicaLog replica = replicas.get(write.group());
        WriteRules.check(replica, write);
        change(() -> append(replica, write));
    }

    @Override
    public void remove(GroupId group) throws IOException {
        checkUsable();
        ReplicaLog replica = replicas.find(group);
        boolean isLost = replica == null && replicas.isLost(group.key());
        if (isLost || replica != null && !replica.isBlank()) {
            change(
                    () -> {
                        forget(group.key());
                        mayFree = true;
                    });
        }
        change(writer::flush);
        if (replicas.isRemoved(group.key())) {
            snapshots.deleteAll(group);
        }
    }

    @Override
    public boolean holds(long group) {
        ReplicaLog replica = replicas.find(group);
        return replica != null && !replica.isBlank();
    }

    @Override
    public List<StoredReplica> replicas() {
        List<StoredReplica> kept = new ArrayList<>();
        for (ReplicaLog replica : replicas.sorted()) {
            if (!replica.isBlank()) {
                kept.add(
                        new StoredReplica(
                                replica.group(),
                                replica.id(),
                                replica.index().size(),
                                replica.index().bytes()));
            }
        }
        return kept;
    }

    @Override
    public void sync() throws IOException {
        sync(() -> {});
    }

    @Override
    public void sync(Appending meanwhile) throws IOException {
        checkUsable();
        change(
                () -> {
                    cleaner.copy();
                    if (isFlushAll()) {
                        writer.flush(meanwhile);
                    } else {
                        writer.flush();
                    }
                    if (!writer.isClean()) {
                        return; // never free segments based on records that are not durable
                    }
                    boolean copied = cleaner.settle();
                    if (!damaged.areLetGo() && (isFull() || diskFull() != null)) {
                        letDamagedGo();
                    }
                    boolean freed = (mayFree || copied || freeing != null) && freeSegments();
                    if (mayFree && freed) {
                        mayFree = false;
                        cleaner.plan();
                    }
                });
    }

    @Override
    public long bytesPerSync() {
        return BYTES_PER_SYNC;
    }

    /**
     * Returns whether a sync has no reclamation to do, so that appends may overlap it.
     */
    private boolean isFlushAll() {
        return !mayFree
                && freeing == null
                && !cleaner.hasCopies()
                && !isFull()
                && diskFull() == null;
    }

    private void letDamagedGo() {
        long first = damaged.firstKept();
        damaged.letGo();
        cleaner.beginAnew();
        mayFree = true;
        if (first < Long.MAX_VALUE) {
            LOG.warn(
                    "The log in {} is out of space. {} and other segments with " + "corrupt entries are no longer retained for repair; each is " + "renamed to {}* once its other data is no longer needed",
                    disk,
                    Segment.name(first),
                    Segment.KEPT_PREFIX);
        }
    }

    @Override
    public WrittenLog written(GroupId group) {
        ReplicaLog replica = replicas.get(group);
        EntryIndex index = replica.index();
        return new WrittenLog(
                replica.hardState(), index.base(), index.terms(), index.last().index());
    }

    @Override
    public @Nullable DiskFullException diskFull() {
        DiskFullException full = writer.full();
        return full != null ? full : supply.full();
    }

    @Override
    public void lookForRoom() throws IOException {
        checkUsable();
        supply.look();
        if (++looks % LOOKS_TO_ASK_AGAIN == 0) {
            cleaner.askAgain();
        }
    }

    /**
     * Frees unneeded segments. Each name is removed durably before the next, so that a crash never leaves a gap.
     * @return false if the disk is read-only or too full even for this
     */
    private boolean freeSegments() throws IOException {
        long needed = writer.firstNeeded(damaged.firstKept());
        try {
            while (freeing != null || segments.first().sequence() < needed) {
                if (freeing == null) {
                    freeing = segments.first();
                    mayReuseFreeing = segments.removeFirst();
                }
                free(freeing, mayReuseFreeing);
                freeing = null;
            }
        } catch (DiskFullException e) {
            return false; // the same segment is retried first
        }
        return true;
    }

    private void free(Segment first, boolean mayReuse) throws IOException {
        if (first.isMissing()) {
            return;
        }
        boolean mayErase =
                first.sequence() > replicas.keptUpTo() && !damaged.mayHoldLost(first.sequence());
        if (first.isUsable() && mayErase) {
            supply.free(first, mayReuse && bound.maySpare(segments.bytes(), supply.spares()));
        } else {
            disk.rename(first.name(), Segment.KEPT_PREFIX + first.name());
            disk.syncDirectory();
        }
    }

    @Override
    public List<GroupId> crowding() {
        return cleaner.crowding(diskFull() != null);
    }

    @Override
    public boolean isFull() {
        return bound.isFull(segments.bytes());
    }

    @Override
    public boolean isFreeing() {
        return isFull() && cleaner.hasMore() && diskFull() == null;
    }

    @Override
    public PeerBoots peerBoots() {
        return peers;
    }

    @Override
    public SnapshotStore snapshots() {
        return snapshots;
    }

    @Override
    public List<Entry> read(GroupId group, long from, int maxBytes) throws IOException {
        checkUsable();
        ReplicaLog replica = replicas.get(group);
        return reader.read(replica.key(), replica.index(), from, maxBytes);
    }

    @Override
    public boolean isCopy(GroupId group, Entry entry) {
        ReplicaLog replica = replicas.get(group);
        return replica.index().holds(entry.position())
                && replica.doubt()
                        .allows(
                                entry.index(),
                                new RecordDraft().entry(replica.key(), entry).checksum());
    }

    @Override
    public void close() throws IOException {
        if (poison == null) {
            poison = new IllegalStateException("it was closed");
        }
        // Resources close in reverse order, so the lock is released last, even after a failure.
        try (lock;
                segments;
                snapshots;
                supply) {
            writer.close();
            peers.close();
        }
    }

    private void append(ReplicaLog replica, ReplicaWrite write) throws IOException {
        Founding founding = write.founding();
        if (founding != null) {
            writer.write(draft.founding(replica.key(), founding));
            replica.setFounding(founding);
        }
        HardState hardState = write.hardState();
        if (hardState != null) {
            writer.write(draft.hardState(replica.key(), hardState));
            replica.setHardState(hardState);
        }
        if (write.truncateFrom() > 0) {
            writer.write(draft.truncation(replica.key(), write.truncateFrom()));
            replica.truncate(write.truncateFrom());
        }
        LogPosition base = write.base();
        if (base != null) {
            writer.write(draft.base(replica.key(), base));
            replica.moveBase(base);
            mayFree = true;
        }
        EntryIndex index = replica.index();
        for (Entry copy : write.copies()) {
            long place = writer.writeEntry(draft.entry(replica.key(), copy));
            replica.saw(copy);
            // Safe before the sync: the copy is read only after it is reported durable.
            index.relocate(copy.index(), place, draft.length());
        }
        List<Entry> entries = write.entries();
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            long place = writer.writeEntry(draft.entry(replica.key(), entry));
            replica.saw(entry);
            if (index.add(entry, place, draft.length())) {
                writer.awaitSync(index);
            }
        }
    }

    private interface Change {
        void run() throws IOException;
    }

    /**
     * Runs a change. Any failure leaves the disk's contents unknown and stops the log, except a full disk: then each record was either accepted or not, and the in-memory state reflects which.
     */
    private void change(Change change) throws IOException {
        try {
            change.run();
        } catch (DiskFullException e) {
            throw e;
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            Throwable first = poison == null ? e : poison; // changes can be nested
            poison = first;
            throw failed(first);
        } catch (Error e) {
            poison = e;
            throw e;
        }
    }

    private void checkUsable() throws StorageException {
        Throwable cause = poison;
        if (cause != null) {
            throw failed(cause);
        }
    }

    private StorageException failed(Throwable cause) {
        OutOfMemoryError shortage = MemoryShortage.causeOf(cause);
        if (shortage != null) {
            String message =
                    "the log in " + disk + " has stopped: " + MemoryShortage.describe(shortage);
            return new StorageException(new Fault(Fault.Code.STORAGE_FAILED, message), cause);
        }
        return new StorageException(
                new Fault(
                        Fault.Code.STORAGE_FAILED,
                        "the log in " + disk + " has stopped: " + cause + ". Unacknowledged writes may or may not be on disk. Nothing " + "is retried, because a failed sync may have dropped the data." + " Check the disk, then restart; acknowledged writes will be " + "recovered."),
                cause);
    }
}
