package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.Refusal;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.core.log.CommandTracker;
import dev.lockstep.raft.core.progress.PeerReport;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.role.Leader;
import dev.lockstep.raft.core.role.LeaderQuiescence;
import dev.lockstep.raft.core.role.RaftState;
import dev.lockstep.raft.core.role.RoleManager;
import dev.lockstep.raft.core.state.BootstrapState;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.FounderSource;
import dev.lockstep.raft.core.state.Readiness;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.ReplicaClosed;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.InitialStore;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SnapshotTransfer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One replica's protocol as a pure state machine: {@link #step} takes events, {@link #propose}
 * appends commands, and {@link #drainEffects} emits the effects of both. It has no thread, clock or
 * I/O, so the same seed and the same timed inputs give the same effects.
 *
 * <p>This class only dispatches. {@link RaftState} holds the components that outlive a role, {@link
 * RoleManager} holds the current role, and {@link MessageDispatcher} routes messages.
 *
 * <p>Not thread-safe.
 */
public final class RaftCore {
    /** The value of {@link #deadlineNanos} when no timer is running. */
    public static final long NO_DEADLINE = Environment.NO_DEADLINE;

    final RaftState state;
    final RoleManager roles;
    private final MessageDispatcher messages;
    private final StorageDispatcher storage;

    /** Created by the first assertion, so null while assertions are disabled. */
    private @Nullable Invariants invariants;

    /**
     * Creates the core from a replica's recovered state.
     *
     * @param initialNodes the initial voters, used for bootstrap
     * @param others all other known hosts, which bootstrap asks whether they already have the group
     * @param seed the seed for election timeouts and generated ids
     * @param nowNanos the current time on the clock of {@link #step}
     */
    public RaftCore(
            RecoveredReplica recovered,
            List<NodeId> initialNodes,
            List<NodeId> others,
            RaftOptions options,
            long seed,
            long nowNanos) {
        this(
                recovered,
                initialNodes,
                others,
                FounderSource.CONFIGURED,
                assumedCommands(recovered),
                options,
                seed,
                nowNanos);
    }

    private static CommandTracker assumedCommands(RecoveredReplica recovered) {
        CommandTracker commands = new CommandTracker(null);
        if (recovered.lastIndex() > 0 && !recovered.id().isWitness()) {
            commands.markSeen();
        }
        return commands;
    }

    /**
     * Creates the core of a group whose initial voters may come from the host's other groups.
     *
     * @param commands has inspected the stored snapshot and log
     */
    public RaftCore(
            RecoveredReplica recovered,
            List<NodeId> initialNodes,
            List<NodeId> others,
            FounderSource founders,
            CommandTracker commands,
            RaftOptions options,
            long seed,
            long nowNanos) {
        roles =
                new RoleManager(
                        new Environment(recovered, options, seed, nowNanos),
                        recovered,
                        new BootstrapState(
                                initialNodes,
                                others,
                                recovered.founding(),
                                recovered.beganAnew() == null,
                                founders),
                        commands);
        state = roles.state();
        messages = new MessageDispatcher(state, roles);
        storage = new StorageDispatcher(state, roles);
        assert invariants() != null; // records the recovered state
        roles.announceRole();
        state.histories.queryKnownHosts();
        roles.current().onEnter();
        LogPosition durableState = recovered.ownState();
        if (durableState != null) {
            state.commits.commitTo(durableState.index()); // applied entries are committed
            if (state.terms.current() > 0) {
                state.terms.markDirty(); // applying waits for a persist to confirm the log
            }
        }
    }

    /** Creates the core on a host that knows only the initial voters. */
    public RaftCore(
            RecoveredReplica recovered,
            List<NodeId> initialNodes,
            RaftOptions options,
            long seed,
            long nowNanos) {
        this(recovered, initialNodes, List.of(), options, seed, nowNanos);
    }

    /**
     * Accepts no entries until a peer's snapshot has replaced the state. Called on an empty
     * replica, before any event.
     */
    public void requireSnapshot() {
        state.requireSnapshot();
    }

    /** Describes a durable state machine's store for bootstrap. Called before any event. */
    public void setInitialStore(InitialStore store) {
        state.bootstrap.setStore(store);
    }

    /** Handles one event on a host whose log time equals its wall clock. */
    public void step(long nowNanos, long wallMillis, Event event) {
        step(nowNanos, wallMillis, wallMillis, event);
    }

    /**
     * Handles one event. Never blocks, and does not throw for anything that a peer or disk can
     * cause.
     *
     * @param nowNanos monotonic time; an earlier value than before is treated as the latest seen
     * @param wallMillis epoch time, used only to detect clock jumps
     * @param logMillis log time, used for entry timestamps
     */
    public void step(long nowNanos, long wallMillis, long logMillis, Event event) {
        Fault fault = roles.fault();
        if (fault != null) {
            if (event instanceof Event.Received received) {
                messages.receiveAfterHalt(fault, received.from(), received.message());
            }
            return;
        }
        state.env.advanceTime(nowNanos, wallMillis, logMillis);
        if (event instanceof Event.SlowLink link) {
            roles.current().onSlowLink(link);
            return;
        }
        if (LeaderQuiescence.isActivity(event)) {
            ReplicaId by = event instanceof Event.Received received ? received.from() : null;
            roles.current().onActivity(by, LeaderQuiescence.isClientRequest(event));
        }
        if (event instanceof Event.Received received) {
            messages.receive(received.from(), received.message());
        } else if (event instanceof Event.Persisted persisted) {
            storage.onPersisted(persisted.token());
        } else if (event instanceof Event.Applied applied) {
            state.commits.applied(applied.index());
            storage.evict();
        } else if (!(event instanceof Event.Proposing)) {
            dispatchRare(event);
        }
        if (roles.fault() == null) {
            if (state.snapshots.hasPending()) {
                state.snapshotInstaller().installPending();
            }
            updateReadiness();
        }
        if (roles.fault() == null && roles.current().deadlineNanos() <= state.env.now()) {
            roles.current().onDeadline();
        }
        if (roles.fault() == null) {
            state.histories.review();
        }
        assert roles.fault() != null || invariants().hold();
    }

    /**
     * Appends a proposal after {@link #lastIndex} and returns null, or returns why not. The entry
     * may still be overwritten. A batch of calls follows one {@link Event.Proposing}, and takes its
     * time.
     *
     * @param isUrgent whether it is a keep-alive, which may exceed the leader's limits slightly
     */
    public @Nullable Refusal propose(EntryKind kind, Payload payload, boolean isUrgent) {
        Leader leader = activeLeader();
        return leader != null ? leader.propose(kind, payload, isUrgent) : Refusal.NO_LEADER;
    }

    /**
     * Appends a forwarded proposal like a local one, but only in the term in which it was sent. The
     * first message of a run is also delivered as an event, which appends nothing.
     */
    public @Nullable Refusal propose(ReplicaId from, ForwardProposal forward) {
        return forward.term() != term() || state.histories.isSuspect(from, forward)
                ? Refusal.NO_LEADER
                : propose(forward.kind(), forward.payload(), forward.isUrgent());
    }

    /** Handles the events that are not part of every write. */
    private void dispatchRare(Event event) {
        if (event instanceof Event.Read read) {
            roles.current().onRead(Ticket.local(read.id()), read.byLease());
        } else if (event instanceof Event.Transfer transfer) {
            roles.current().onTransfer(transfer.id(), transfer.target());
        } else if (event instanceof Event.ChangeMembership change) {
            roles.current().onChangeMembership(change);
        } else if (event instanceof Event.Applying) {
            state.health.machine.progressed(state.env.now());
        } else if (event instanceof Event.Loaded loaded) {
            storage.onLoaded(loaded);
        } else if (event instanceof Event.EntryCorrupt corrupt) {
            storage.onCorrupt(corrupt.at(), corrupt.why());
        } else if (event instanceof Event.Snapshots snapshot) {
            storage.onSnapshotEvent(snapshot.news());
        } else if (event instanceof Event.Unsent unsent) {
            roles.current().onUnsent(unsent.to(), unsent.append());
        } else if (event instanceof Event.Connected connected) {
            state.env.connected(connected.peer());
            if (state.knownLeader.hasHint()) {
                state.knownLeader.hint().connected(connected.peer());
            }
            roles.current().onConnected(connected.peer());
            state.histories.onConnected(connected.peer());
        } else if (event instanceof Event.HeartbeatDue) {
            roles.current().onHeartbeatDue();
        } else if (event instanceof Event.ProcessPaused) {
            roles.current().onProcessPause();
        } else if (event instanceof Event.Draining draining) {
            onDraining(draining.on());
        } else if (event instanceof Event.OptionsChanged changed) {
            onOptionsChanged(changed.options());
        } else if (event instanceof Event.Resign) {
            roles.current().onResign();
        } else if (event instanceof Event.CompareStates) {
            roles.current().onCompareStates();
        } else if (event instanceof Event.CompareUrgently urgent) {
            roles.current().onCompareUrgently(urgent.afterIndex(), urgent.mayOmitParts());
        } else if (event instanceof Event.CompareLearners) {
            roles.current().onCompareLearners();
        } else if (event instanceof Event.Closed) {
            announceClose();
        } else if (event instanceof Event.Disconnected disconnected) {
            state.env.disconnected(disconnected.peer());
            state.health.transfers.onDisconnected(disconnected.peer());
            roles.current().onDisconnected(disconnected.peer());
            state.histories.onDisconnected(disconnected.peer());
        } else if (event instanceof Event.NotListening closed) {
            if (isFullVoterWithWitnesses()) {
                state.env.closed(closed.peer());
            }
            roles.current().onNotListening(closed.peer());
        } else if (event instanceof Event.DirectoryCleared cleared) {
            if (cleared.host().equals(self().node())) {
                state.mayBeReverted();
            } else if (roles.current() instanceof Leader leader) {
                leader.onDirectoryCleared(cleared.host());
            }
        } else if (event instanceof Event.ClusterVoters cluster) {
            roles.current().onClusterVoters(cluster.voters());
        } else if (event instanceof Event.FindUnopened find) {
            state.unopened.query(find.clusterVoters(), find.connected());
        } else if (event instanceof Event.Suspected suspected) {
            roles.current().onSuspected(suspected.host());
        } else if (event instanceof Event.Hashed hashed) {
            state.divergence().hashed(hashed.hash());
            roles.current().onStateHash(hashed.hash());
        } else if (event instanceof Event.StandingChanged changed) {
            onStandingChanged(changed);
        } else if (event instanceof Event.SpaceChanged changed) {
            storage.onSpaceChanged(changed.space());
        } else if (event instanceof Event.StoreFull store) {
            storage.onStoreFull(store.isFull());
        } else if (event instanceof Event.WriteRefused unwritten) {
            storage.onWriteRefused(unwritten.log());
        } else if (event instanceof Event.Failed failed) {
            roles.halt(failed.fault());
        }
    }

    private Invariants invariants() {
        if (invariants == null) {
            invariants = new Invariants(state, roles);
        }
        return invariants;
    }

    private void onOptionsChanged(RaftOptions next) {
        RaftOptions before = state.env.options();
        if (!next.sleepAfter().equals(before.sleepAfter())
                || next.electionPriority() != before.electionPriority()) {
            // Before the change: a leader without sleepAfter would not know that it must wake.
            roles.current().onActivity(null, false);
        }
        state.env.changeOptions(next);
        if (!next.electionTimeout().equals(before.electionTimeout())
                || !next.heartbeatInterval().equals(before.heartbeatInterval())) {
            roles.current().onTimeoutsChanged();
        }
        storage.evict();
    }

    private void onDraining(boolean on) {
        if (on != state.health.isDraining()) {
            state.health.draining(on);
            roles.current().onActivity(null, false);
            roles.current().acknowledgeAgain(); // the leader may quiesce before its next heartbeat
        }
    }

    private void onStandingChanged(Event.StandingChanged changed) {
        state.health.standing(changed.standing(), changed.openedIndex());
        roles.current().onActivity(null, false); // the leader must learn of it from a heartbeat
    }

    /** Tells every full voter, because the leader may change before this replica returns. */
    private void announceClose() {
        Membership membership = state.configurations.membership();
        for (ReplicaId other : membership.replicas()) {
            if (!other.equals(self()) && !other.isWitness() && membership.isVoter(other)) {
                state.outbox.add(new Effect.Send(other, new ReplicaClosed(), false));
            }
        }
    }

    private void updateReadiness() {
        long applied = state.commits.applied();
        boolean lacksState = applied < state.log.base().index() || state.corrupt.exist();
        readiness().update(applied, state.commits.committed(), state.log.lastIndex(), lacksState);
        state.health.updateLog(state.disk.isNearLimit(), state.disk.isAtLimit());
        boolean full = state.disk.isFull();
        state.health.fullDiskLag.update(
                full, applied, full && state.log.termAt(applied) != state.terms.current());
    }

    /** Returns whether a full disk has left this replica without entries that reads need. */
    public boolean lagsForFullDisk() {
        return state.health.fullDiskLag.isLagging();
    }

    /** Returns the factor by which this replica stretches its waits for peers. */
    public int slowdown() {
        return state.env.slowdown();
    }

    /** Stretches the waits for peers, which moves the deadline. Leases are not affected. */
    public void slowdown(int factor) {
        state.env.slowdown(factor);
    }

    /** Returns the readiness estimate, to which the host reports opening and closing. */
    public Readiness readiness() {
        return state.health.readiness;
    }

    /**
     * Emits the effects of all events since the last call, in order. They are batched into one
     * {@link Effect.Persist} and as few messages per follower as possible.
     */
    public void drainEffects(Effect.Runner runner) {
        if (roles.fault() == null) {
            roles.current().beforeDrain();
            state.commits.dispatch();
            state.snapshotTaker.takeIfDue();
            if (state.hasSnapshotFetcher()) {
                state.snapshotFetcher().giveUpIfNotNeeded();
            }
            state.notifier.report();
        }
        state.outbox.drainTo(runner, state.persists);
    }

    /**
     * Returns when the next {@link Event.Wake} is due on the clock of {@link #step}, or {@link
     * #NO_DEADLINE}.
     */
    public long deadlineNanos() {
        return roles.fault() != null ? NO_DEADLINE : roles.current().deadlineNanos();
    }

    /**
     * Returns whether anything other than messages waits for the local disk. If not, {@link
     * Event.Persisted} may be deferred until just before the next event.
     */
    public boolean awaitsDisk() {
        return state.env.durableState() != null
                || state.corrupt.exist()
                || roles.current().awaitsDisk();
    }

    /** Sets whether drains may defer small appends to followers that no commit needs. */
    public void mayDeferAppends(boolean allowed) {
        state.env.mayDeferAppends(allowed);
    }

    /** Has a leader's drains tell every follower of an index's commit, without a heartbeat. */
    public void announceCommitOf(long index) {
        state.env.announcedIndex(index);
    }

    /**
     * Returns whether this is a running full voter of a group with a witness, but not its leader.
     */
    public boolean followsBesideWitness() {
        return role() != Role.LEADER
                && role() != Role.HALTED
                && state.bootstrap.isComplete()
                && state.configurations.membership().hasWitnesses()
                && !self().isWitness()
                && state.configurations.membership().isVoter(self());
    }

    /** Sets whether any replica on this host {@linkplain #followsBesideWitness follows}. */
    public void sharesLeadership(boolean now) {
        state.env.sharesLeadership(now);
    }

    /** Makes a leader send all entries at once for a while, starting with the next drain. */
    public void suspendDeferral() {
        roles.followers().forEach(Progress::suspendDeferral);
    }

    /**
     * Returns when deferred appends need an {@link Event.Wake}, or {@link #NO_DEADLINE} if the last
     * drain deferred none. It is not part of {@link #deadlineNanos}, because it moves with every
     * commit and is rarely reached.
     */
    public long deferralDeadlineNanos() {
        Leader leader = activeLeader();
        return leader != null ? leader.deferralDeadlineNanos() : NO_DEADLINE;
    }

    /** Returns the latest time passed to {@link #step} or the constructor. */
    public long nowNanos() {
        return state.env.now();
    }

    public ReplicaId self() {
        return state.env.self();
    }

    public Role role() {
        return roles.role();
    }

    /**
     * Returns whether the replica is quiescent. A quiescent follower relies on {@link
     * Event.Suspected} if the host of its {@link #leader} fails.
     */
    public boolean isQuiescent() {
        return roles.fault() == null && roles.current().isQuiescent();
    }

    /**
     * Returns whether this is a quiescent leader whose follower on the host did not agree to
     * quiesce.
     */
    public boolean isQuiescentWithout(NodeId host) {
        return roles.fault() == null && roles.current().isQuiescentWithout(host);
    }

    /** Returns whether the replica compares its history with the host's when that connects. */
    public boolean queriesOnConnect(NodeId host) {
        return roles.fault() == null && state.histories.queries(host);
    }

    /**
     * Returns false if this replica leads and the connected hosts are not a quorum.
     *
     * @param hosts whether a host is connected
     */
    public boolean reachesQuorum(Predicate<NodeId> hosts) {
        return roles.fault() != null || roles.current().reachesQuorum(hosts);
    }

    /** Returns the leader of the current term, or null if none is known. */
    public @Nullable ReplicaId leader() {
        return state.knownLeader.replica();
    }

    /** Returns the configured initial voters and the bootstrap record that this replica holds. */
    public FoundingState foundingState() {
        return state.bootstrap.state(true);
    }

    /** Returns whether the group is known to be new, and waits for other hosts to open it. */
    public boolean isPending() {
        return roles.current().isPending();
    }

    /** Returns whether a voter's host has responded that it has yet to open the existing group. */
    public boolean hasUnopenedVoters() {
        return state.unopened.exist();
    }

    /** Returns the nodes that bootstrap is waiting for; empty once it is complete. */
    public List<NodeId> bootstrapAwaits() {
        return roles.current().awaited();
    }

    public HardState hardState() {
        return state.terms.hardState();
    }

    public long term() {
        return state.terms.current();
    }

    public LogPosition last() {
        return state.log.last();
    }

    public long lastIndex() {
        return state.log.lastIndex();
    }

    public long commitIndex() {
        return state.commits.committed();
    }

    public long appliedIndex() {
        return state.commits.applied();
    }

    public @Nullable Fault fault() {
        return roles.fault();
    }

    /** Returns whether this is a full voter of a group that has witnesses. */
    public boolean isFullVoterWithWitnesses() {
        return !state.configurations.isEmpty()
                && state.configurations.membership().hasWitnesses()
                && state.configurations.membership().isVoter(self())
                && !self().isWitness();
    }

    /** Returns whether this replica leads and its commits depend on witnesses. */
    public boolean runsOnWitness() {
        Leader leader = activeLeader();
        return leader != null && leader.witnesses().areNeeded();
    }

    /**
     * Returns the progress of all other replicas; empty unless this replica leads.
     *
     * @param nowNanos the time on the clock of {@link #step}
     */
    public List<PeerProgress> peers(long nowNanos) {
        Leader leader = activeLeader();
        return leader != null
                ? new PeerReport(state.env, state.configurations, state.log)
                        .of(leader.followers(), nowNanos)
                : List.of();
    }

    /**
     * Returns the nodes that are up to date and would keep leadership if given it. Empty unless
     * this replica leads with no transfer or membership change in progress.
     */
    public List<NodeId> transferTargets() {
        Leader leader = activeLeader();
        return leader != null ? leader.transferTargets() : List.of();
    }

    /** Makes a leader probe its voters' links, so that {@link #transferTargets} can use them. */
    public void surveyReach() {
        Leader leader = activeLeader();
        if (leader != null) {
            leader.surveyReach();
        }
    }

    /** Records a transfer for balancing, so that the next one waits longer if it does not last. */
    public void expectLeader(NodeId target) {
        state.health.transfers.expectLeader(target);
    }

    /** Returns the non-member that this leader has heard from on a node since a time, or null. */
    public @Nullable ReplicaId nonMemberOn(NodeId node, long sinceNanos) {
        return state.nonMembers.on(node, state.configurations.membership(), sinceNanos);
    }

    /** Returns whether a leadership transfer is in progress, so that another would be refused. */
    public boolean isTransferring() {
        Leader leader = activeLeader();
        return leader != null && leader.isTransferring();
    }

    /** Returns whether this replica leads and appends proposals, as it does early in a handover. */
    public boolean appendsProposals() {
        Leader leader = activeLeader();
        return leader != null && leader.appendsProposals();
    }

    /** Returns the size of this term's uncommitted entries; 0 unless this replica leads. */
    public long uncommittedBytes() {
        Leader leader = activeLeader();
        return leader != null ? leader.uncommittedBytes() : 0;
    }

    /**
     * Returns whether the replica halted because its log or state differs from the majority's, so
     * that its query results may be wrong.
     */
    public boolean isDistrusted() {
        return state.isDistrusted();
    }

    /** Returns the standing that the host has last reported for this replica. */
    public Standing ownStanding() {
        return state.health.standing();
    }

    /** Sets the standing with which the replica opens. Called before any event. */
    public void openWith(Standing standing) {
        state.health.standing(standing, 0);
        state.health.mayHaveHash(true);
    }

    /** Returns the nodes whose data keeps this restored replica from campaigning. */
    public List<NodeId> survivorsOfRestore() {
        return state.histories.survivors();
    }

    /** Returns the nodes whose own restore keeps this restored replica from campaigning. */
    public List<NodeId> twinsOfRestore() {
        return state.histories.twins();
    }

    /** Records that the state machine offers no hash, so that no promotion waits for one. */
    public void hasNoHash() {
        state.health.mayHaveHash(false);
    }

    /** Records that the state machine's hash throws, so that no leader compares this learner. */
    public void hashThrew() {
        state.health.hashThrew();
    }

    /** Returns the learners that this replica would not promote now, if it leads. */
    public Map<NodeId, PromotionWait> promotionWaits() {
        Leader leader = activeLeader();
        return leader != null ? leader.promotionWaits() : Collections.emptyMap();
    }

    /**
     * Records that a replica asks for its standing, and returns what the comparisons after an index
     * say about it. Only a leader knows.
     */
    public Standing requestStanding(ReplicaId replica, long afterIndex) {
        Leader leader = activeLeader();
        return leader != null ? leader.requestStanding(replica, afterIndex) : Standing.PENDING;
    }

    /** Returns whether this leader's latest comparison lacked parts that have proved necessary. */
    public boolean owesParts() {
        Leader leader = activeLeader();
        return leader != null && leader.owesParts();
    }

    /** Returns whether the group's history has an application command, as far as is known here. */
    public boolean hasCommands() {
        return state.log.commands().hasSeen();
    }

    /** Returns an upper bound on every timestamp that has been in the log. */
    public long newestTimestampMillis() {
        return state.log.newestTimestampMillis();
    }

    /** Returns the size of the entries committed since startup and not yet applied. */
    public long unappliedBytes() {
        return state.commits.unappliedBytes();
    }

    /** Returns the last index of the latest durable snapshot, or 0. */
    public long snapshotIndex() {
        return state.snapshots.newestIndex();
    }

    /** Returns the progress of this replica's snapshot download, or null if there is none. */
    public @Nullable SnapshotTransfer snapshotDownload() {
        return roles.fault() == null && state.hasSnapshotFetcher()
                ? state.snapshotFetcher().progress()
                : null;
    }

    /** Returns the term at an index of the log or at its base, otherwise -1. */
    public long termAt(long index) {
        return state.log.termAt(index);
    }

    /** Returns the first index that has not been compacted. */
    public long firstIndex() {
        return state.log.base().index() + 1;
    }

    /** Returns the size of the cached entries. */
    public long cachedBytes() {
        return state.log.cacheBytes();
    }

    /** Estimates the heap that the cache uses, including {@link #pinnedBytes}. */
    public long logHeapBytes() {
        return state.log.heapBytes();
    }

    /** Estimates the heap of the entries that {@link #freeMemory} cannot evict. */
    public long pinnedBytes() {
        return state.log.heapBytesAfter(evictableIndex());
    }

    /**
     * A leader keeps its uncommitted entries. Any other replica needs only its own disk to free
     * memory, so it cannot be blocked by entries that commit only with later ones.
     */
    private long evictableIndex() {
        if (roles.fault() != null) {
            return state.log.lastIndex();
        }
        long synced = state.log.syncedIndex();
        return role() == Role.LEADER ? Math.min(synced, state.commits.committed()) : synced;
    }

    /** Returns the size of the entries that the state machine has been given and not applied. */
    public long applyingBytes() {
        return roles.fault() == null ? state.commits.applyingBytes() : 0;
    }

    /** Sets how much more of the host's log this replica may take. The last entry may exceed it. */
    public void allowLogBytes(long bytes) {
        state.disk.allow(bytes);
    }

    /** Sets whether this replica must compact soon to stay within its share of the host's log. */
    public void nearLogShare(boolean isNear) {
        state.disk.nearShare(isNear);
    }

    /** Returns whether {@link #allowLogBytes} is used up. A leader then refuses proposals. */
    public boolean isLogShareUsed() {
        return state.disk.isShareUsed();
    }

    /** Sets whether a drain may start a snapshot, which it may by default. */
    public void allowSnapshot(boolean allowed) {
        state.snapshotTaker.setTurn(allowed);
    }

    /** Returns whether the last drain would have started a snapshot if that had been allowed. */
    public boolean awaitsSnapshotTurn() {
        return roles.fault() == null && state.snapshotTaker.awaitsTurn();
    }

    /** Returns whether a caller, a peer or a log that is short of space waits for a snapshot. */
    public boolean isSnapshotRequested() {
        return state.snapshotTaker.isRequested();
    }

    /** Limits {@link #applyingBytes} from the next drain on, except for loaded entries. */
    public void limitApplyingBytes(long bytes) {
        state.commits.limitMemory(bytes);
    }

    /** Returns, after a drain, the limit that an idle state machine needs to continue, or 0. */
    public long blockedApplyBytes() {
        return roles.fault() == null ? state.commits.blockedBytes() : 0;
    }

    /** Releases all memory that is not required, regardless of the configured cache size. */
    public void freeMemory() {
        state.log.evictAll(evictableIndex());
    }

    /** Returns the leader role, or null if this replica does not lead or has halted. */
    private @Nullable Leader activeLeader() {
        return roles.current() instanceof Leader leader && roles.fault() == null ? leader : null;
    }
}
