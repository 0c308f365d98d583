package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.time.LogClock;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.StoreReport;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state of a replica that any thread may read. The core loop writes it, except that the apply
 * thread writes the applied index.
 */
public final class GroupView {
    private enum Creation {
        NONE,
        /** The replica is loading, and may turn out to be stored. */
        POSSIBLE,
        BEGUN
    }

    /** Describes a stalled snapshot. */
    public static final String SNAPSHOT_STALL =
            "a snapshot has made no progress for a minute or more. No data is lost, but the log"
                    + " grows and backups wait until it ends. Take a thread dump, and see what the"
                    + " lockstep-snapshot and lockstep-apply threads wait for";

    private static final AtomicLongFieldUpdater<GroupView> LAST_INDEX =
            AtomicLongFieldUpdater.newUpdater(GroupView.class, "lastIndex");
    private static final AtomicLongFieldUpdater<GroupView> COMMIT_INDEX =
            AtomicLongFieldUpdater.newUpdater(GroupView.class, "commitIndex");
    private static final AtomicLongFieldUpdater<GroupView> UNCOMMITTED_BYTES =
            AtomicLongFieldUpdater.newUpdater(GroupView.class, "uncommittedBytes");
    private static final AtomicLongFieldUpdater<GroupView> UNAPPLIED_BYTES =
            AtomicLongFieldUpdater.newUpdater(GroupView.class, "unappliedBytes");

    private final Participation participation = new Participation();
    private volatile Supplier<QuotaUse> sessionUse = () -> QuotaUse.NONE;
    private volatile RoleView roleView = new RoleView(Role.FOUNDING, 0, null, null);
    private volatile @Nullable Configuration configuration;
    private volatile @Nullable UUID history;
    private volatile @Nullable Membership initial;
    private volatile Set<NodeId> removed = Set.of();
    private volatile boolean lacksRecord;
    private volatile boolean pending;
    private volatile Creation creation = Creation.NONE;
    private volatile boolean mayAwaitVoters = true;
    private volatile boolean hasUnopenedVoters;
    private volatile long lastIndex;
    private volatile long commitIndex;
    private volatile long appliedIndex;
    private volatile boolean runsOnWitness;
    private volatile @Nullable Fault diskFull;
    private volatile boolean lagsForFullDisk;
    private volatile @Nullable Fault storeFull;
    private volatile boolean waitsForStore;
    private volatile boolean hasCorruptStore;
    private volatile @Nullable Supplier<StoreReport> storeReport;
    private volatile Supplier<List<HostFinding>> storeFindings = List::of;
    private volatile @Nullable Fault lastFault;
    private volatile long uncommittedBytes;
    private volatile long unappliedBytes;
    private volatile int pendingProposals;
    private volatile long snapshotIndex;
    private volatile @Nullable String noLeaderCause;
    private volatile @Nullable LogClock logClock;
    private volatile @Nullable FailedSnapshot failedSnapshot;
    private volatile @Nullable String copyFailure;
    private volatile int stalledSnapshots;
    private volatile @Nullable String stateDifference;
    private volatile TimerStatus timers = TimerStatus.NONE;

    private volatile long electionExcusedUntilNanos = Long.MIN_VALUE;

    private volatile ComparisonStatus comparison = ComparisonStatus.CLEARED;
    private volatile Map<NodeId, PromotionWait> promotionWaits = Map.of();
    private volatile Runnable promotionWatcher = () -> {};

    private record FailedSnapshot(long index, String message) {}

    /** A consistent view of the role, term, leader and fault. */
    public record RoleView(
            Role role, long term, @Nullable ReplicaId leader, @Nullable Fault fault) {}

    public RoleView roleView() {
        return roleView;
    }

    public Participation participation() {
        return participation;
    }

    /** Returns the configuration, or null before bootstrap. */
    public @Nullable Configuration configuration() {
        return configuration;
    }

    /** Returns the UUID of the bootstrap record, or null until that record is complete. */
    public @Nullable UUID history() {
        return history;
    }

    /** Returns whether the replica has finished loading and holds no bootstrap record. */
    public boolean lacksRecord() {
        return lacksRecord;
    }

    /** Returns whether the group is new and has yet to serve. A fault ends that. */
    public boolean isPending() {
        Fault fault = roleView.fault();
        return pending && (fault == null || fault.code() == Fault.Code.FOUNDING_WAITS);
    }

    /**
     * Returns whether the group exists, but has not served here since it was opened because other
     * hosts have yet to open it. A replaced host cannot be added to the group until they do.
     */
    public boolean awaitsVoters() {
        Fault fault = roleView.fault();
        return mayAwaitVoters
                && hasUnopenedVoters
                && (fault == null
                        || fault.code() == Fault.Code.FOUNDING_WAITS
                        || fault.code() == Fault.Code.AMNESIA);
    }

    /** Records that a host which serves other groups opens this one as an initial voter. */
    public void mayBeCreated() {
        creation = Creation.POSSIBLE;
    }

    /**
     * Returns whether the group is being created on a host that served before, whether or not the
     * other hosts have confirmed that it is new. A fault ends that.
     */
    public boolean isBeingCreated() {
        Fault fault = roleView.fault();
        return creation != Creation.NONE
                && (fault == null || fault.code() == Fault.Code.FOUNDING_WAITS);
    }

    /**
     * Ends {@link #isPending} and {@link #isBeingCreated}, which outlast bootstrap. Thread-safe
     * once there is a history.
     */
    public void endNew() {
        creation = Creation.NONE;
        pending = false;
    }

    /** Also ends {@link #awaitsVoters} for good. */
    public void endPending() {
        endNew();
        mayAwaitVoters = false;
    }

    public long lastIndex() {
        return lastIndex;
    }

    public long commitIndex() {
        return commitIndex;
    }

    public long appliedIndex() {
        return appliedIndex;
    }

    public boolean runsOnWitness() {
        return runsOnWitness;
    }

    /** Returns the fault if the disk of the log or of the store is full. */
    public @Nullable Fault diskFull() {
        Fault ofLog = diskFull;
        return ofLog == null ? storeFull : ofLog;
    }

    /** Returns the fault if a running or opening replica's store has no space. */
    public @Nullable Fault storeFull() {
        return roleView.role() == Role.HALTED ? null : storeFull;
    }

    public void storeFull(@Nullable Fault now, boolean waits) {
        storeFull = now;
        waitsForStore = waits;
        lastFault = now == null ? lastFault : now;
    }

    /** Returns whether the replica applies nothing until its store has space. */
    public boolean waitsForStore() {
        return waitsForStore;
    }

    public boolean hasCorruptStore() {
        return hasCorruptStore;
    }

    public void corruptStore(boolean now) {
        hasCorruptStore = now;
    }

    /** Asks a durable state machine about its store. */
    public StoreReport storeReport() {
        Supplier<StoreReport> source = storeReport;
        return source == null ? StoreReport.NONE : source.get();
    }

    public void storeReport(@Nullable Supplier<StoreReport> source) {
        storeReport = source;
        storeFindings = List::of;
    }

    /** Asks a durable state machine for its findings, until the source of reports changes. */
    public List<HostFinding> storeFindings() {
        return storeFindings.get();
    }

    public void storeFindings(Supplier<List<HostFinding>> source) {
        storeFindings = source;
    }

    /** Returns whether a full disk has left the replica without entries that reads need. */
    public boolean lagsForFullDisk() {
        return lagsForFullDisk;
    }

    /** Returns the most recent fault, even if it has cleared. */
    public @Nullable Fault lastFault() {
        return lastFault;
    }

    public long uncommittedBytes() {
        return uncommittedBytes;
    }

    public long unappliedBytes() {
        return unappliedBytes;
    }

    public int pendingProposals() {
        return pendingProposals;
    }

    public long snapshotIndex() {
        return snapshotIndex;
    }

    /** Returns why a snapshot failed, unless one has succeeded since. */
    public @Nullable String snapshotFailure() {
        FailedSnapshot failed = failedSnapshot;
        return failed == null || failed.index() <= snapshotIndex ? copyFailure : failed.message();
    }

    /** Sets why a durable state cannot be copied, which no snapshot by reference disproves. */
    public void setCopyFailure(@Nullable String message) {
        copyFailure = message;
    }

    public void snapshotFailed(long index, String message) {
        failedSnapshot = new FailedSnapshot(index, message);
    }

    public boolean hasStalledSnapshot() {
        return stalledSnapshots > 0;
    }

    /** Adds to the number of snapshots that make no progress. Thread-safe. */
    public synchronized void countStalledSnapshots(int change) {
        stalledSnapshots += change;
    }

    /** Returns how the replicas' states differed, unless they have agreed or changed since. */
    public @Nullable String stateDifference() {
        return stateDifference;
    }

    void statesDiffer(@Nullable String message) {
        stateDifference = message;
    }

    public ComparisonStatus comparison() {
        return comparison;
    }

    /** Returns the learners that this replica would not promote now, if it leads. */
    public Map<NodeId, PromotionWait> promotionWaits() {
        return roleView().role() == Role.LEADER
                ? Collections.unmodifiableMap(promotionWaits)
                : Map.of();
    }

    public void promotionWaits(Map<NodeId, PromotionWait> waits) {
        if (!waits.equals(promotionWaits)) {
            promotionWaits = waits;
            promotionWatcher.run();
        }
    }

    /** Sets the task that the core loop runs when {@link #promotionWaits()} has changed. */
    public void watchPromotions(Runnable watcher) {
        promotionWatcher = watcher;
    }

    public void comparison(ComparisonStatus status) {
        comparison = status;
    }

    /** Returns whether the state has failed a comparison, and has not been accepted since. */
    public boolean hasFailedComparison() {
        return comparison.standing() == Standing.DIFFERS;
    }

    public void diskFull(@Nullable Fault now) {
        diskFull = now;
        lastFault = now == null ? lastFault : now;
    }

    void runsOnWitness(boolean now) {
        runsOnWitness = now;
    }

    /**
     * Copies the core's state after a turn. A volatile write waits for all of the turn's stores, so
     * the values that change with every command get release stores, and the others are written only
     * if they changed.
     */
    public void update(CoreStatus core, int unfinished) {
        if (history == null) {
            Founding founding = core.foundingState().founding();
            lacksRecord = founding == null;
            history = founding != null && founding.complete() ? founding.uuid() : null;
            initial = founding != null && founding.complete() ? founding.initial() : null;
            if (history == null) {
                pending = core.isPending();
            }
            if (creation == Creation.POSSIBLE) {
                creation = history == null ? Creation.BEGUN : Creation.NONE;
            }
        }
        if (mayAwaitVoters) {
            hasUnopenedVoters = core.hasUnopenedVoters();
        }
        updateIndexes(core);
        updateBacklog(core, unfinished);
    }

    /**
     * Also called within a turn, before a call completes with an index that the status must show.
     */
    public void updateIndexes(CoreStatus core) {
        LAST_INDEX.lazySet(this, core.lastIndex());
        COMMIT_INDEX.lazySet(this, core.commitIndex());
        if (core.self().isWitness()) {
            appliedIndex = core.appliedIndex(); // a witness bypasses the applier
        }
        long snapshot = core.snapshotIndex();
        if (snapshotIndex != snapshot) {
            snapshotIndex = snapshot;
        }
    }

    private void updateBacklog(CoreStatus core, int unfinished) {
        UNCOMMITTED_BYTES.lazySet(this, core.uncommittedBytes());
        UNAPPLIED_BYTES.lazySet(this, core.unappliedBytes());
        if (pendingProposals != unfinished) {
            pendingProposals = unfinished;
        }
        boolean lags = core.lagsForFullDisk();
        if (lagsForFullDisk != lags) {
            lagsForFullDisk = lags;
        }
    }

    /** Returns why no leader is known, or null if there is one or the cause is unknown. */
    public @Nullable String noLeaderCause() {
        return noLeaderCause;
    }

    public void noLeaderCause(@Nullable String cause) {
        if (!Objects.equals(noLeaderCause, cause)) {
            noLeaderCause = cause;
        }
    }

    public void logClock(LogClock clock) {
        logClock = clock;
    }

    public TimerStatus timers() {
        return timers;
    }

    public void timers(TimerStatus status) {
        timers = status;
    }

    /** Returns the current log time, or the wall clock until the replica is open. */
    public long logTimeMillis(Clock hostClock) {
        LogClock known = logClock;
        return known == null ? hostClock.wallMillis() : known.millisAt(hostClock.nanoTime());
    }

    public void applied(long index) {
        appliedIndex = index;
    }

    /** Lets the replica count as ready without a leader until then. */
    public void excuseElectionUntil(long nanos) {
        electionExcusedUntilNanos = nanos;
    }

    public boolean isElectionExcused(long nowNanos) {
        return nowNanos < electionExcusedUntilNanos;
    }

    public void roleChanged(Role role, long term, @Nullable ReplicaId leader) {
        roleView = new RoleView(role, term, leader, roleView.fault());
    }

    public void configurationChanged(Configuration next) {
        Configuration before = configuration;
        if (before != null) {
            removed = notIn(next.membership(), before.membership());
        }
        configuration = next;
        stateDifference = null; // the replica that differed may be gone
    }

    /** Returns the nodes that were initial members, or members since opening, and no longer are. */
    public Set<NodeId> formerMembers() {
        Configuration current = configuration;
        Membership first = initial;
        return current == null || first == null ? Set.of() : notIn(current.membership(), first);
    }

    private Set<NodeId> notIn(Membership current, Membership earlier) {
        Set<NodeId> nodes = new TreeSet<>(removed);
        earlier.replicas().forEach(replica -> nodes.add(replica.node()));
        nodes.removeIf(node -> current.on(node) != null);
        return nodes.isEmpty() ? Set.of() : Collections.unmodifiableSet(nodes);
    }

    public void warned(@Nullable Fault fault) {
        lastFault = fault == null ? lastFault : fault;
        roleView = new RoleView(roleView.role(), roleView.term(), roleView.leader(), fault);
    }

    public void halted(Fault fault, long term) {
        lastFault = fault;
        roleView = new RoleView(Role.HALTED, term, null, fault);
    }

    /** Forgets a replica that is being reset, except for its last fault. */
    public void clear() {
        roleView = new RoleView(Role.FOUNDING, 0, null, null);
        configuration = null;
        history = null;
        lastIndex = 0;
        commitIndex = 0;
        appliedIndex = 0;
        snapshotIndex = 0;
        runsOnWitness = false;
        diskFull = null;
        storeFull(null, false);
        hasCorruptStore = false;
        storeReport(null);
        noLeaderCause = null;
        failedSnapshot = null;
        stateDifference = null;
        comparison = ComparisonStatus.CLEARED;
        participation.reset();
    }

    public QuotaUse sessionUse() {
        return sessionUse.get();
    }

    public void sessionUse(Supplier<QuotaUse> source) {
        sessionUse = source;
    }
}
