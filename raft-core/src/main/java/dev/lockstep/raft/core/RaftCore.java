package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.FetchEntry;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.PreVoteReply;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SnapshotMeta;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One replica's protocol as a pure state machine: {@link #step} takes events and {@link #drainEffects} emits effects. It has no thread, clock or I/O, so the same seed and the same timed events give the same effects.
 *
 * <p>This class only dispatches. {@link RaftState} holds the components that outlive a role, {@link RoleManager} holds the current role, and {@link MessageDispatcher} routes messages.
 *
 * <p>Not thread-safe.
 */
public final class RaftCore {
    /**
     * The value of {@link #deadlineNanos} when no timer is running.
     */
    public static final long NO_DEADLINE = Long.MAX_VALUE;

    final ReplicaId self;
    final RaftOptions options;
    final SplittableRandom random;
    final Configurations configurations;
    final LogView log;
    final OwnDisk disk;
    final Outbox outbox;
    final CommitQueue commits;
    final FoundingRecord founding;
    final Snapshots snapshots;
    final Outsiders outsiders = new Outsiders();
    final MembershipNews news;
    final Namesake namesake;

    final Promises promises;
    final Repair repair;
    final Health health;
    final LeaderHint hint;
    final KnownLeader leader;
    final StateWatch states;

    /**
     * How far the state reached at the start that the state machine keeps durably itself; null when
     * it keeps none.
     */
    final @Nullable LogPosition ownState;

    private final Voter voter;
    private final Invariants invariants;

    private HardState hardState;

    private Behaviour behaviour;

    /** Whose connection is gone, as far as the transport has told. */
    private final TreeSet<NodeId> unreachable = new TreeSet<>();

    private @Nullable Fault fault;

    private long nowNanos;
    private long wallMillis;

    /**
     * Creates the core from a replica's recovered state.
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
        this.self = recovered.id();
        this.options = options;
        this.random = new SplittableRandom(seed);
        this.configurations = configurationsOf(recovered);
        this.log = new LogView(recovered, configurations);
        this.disk = new OwnDisk(this, recovered.hardState().term());
        this.repair = new Repair(this, recovered, nowNanos);
        this.outbox = new Outbox(this);
        SnapshotMeta snapshot = recovered.snapshot();
        this.commits = new CommitQueue(this, snapshot == null ? 0 : snapshot.position().index());
        this.snapshots = new Snapshots(this, snapshot);
        this.founding =
                new FoundingRecord(
                        initialNodes, others, recovered.founding(), recovered.beganAnew() == null);
        this.news = new MembershipNews(this, recovered.beganAnew());
        this.namesake = new Namesake(this);
        this.states = new StateWatch(this);
        this.voter = new Voter(this);
        this.ownState = recovered.ownState();
        this.hardState = recovered.hardState();
        this.health = new Health(this);
        this.hint = new LeaderHint(this);
        this.leader = new KnownLeader(this);
        this.promises = new Promises(this, hardState.longestPromiseNanos(), nowNanos);
        this.nowNanos = nowNanos;
        this.behaviour = founding.isComplete() ? new Follower(this) : new FoundingRole(this);
        this.invariants = new Invariants(this);
        announceRole();
        behaviour.onEnter();
        namesake.meetAll();
        if (ownState != null) {
            commits.commitTo(ownState.index()); // applied entries are committed
            if (hardState.term() > 0) {
                outbox.probeDisk(); // applying waits for a persist to confirm the log
            }
        }
    }

    /**
     * Creates the core on a host that knows only the initial voters.
     */
    public RaftCore(
            RecoveredReplica recovered,
            List<NodeId> initialNodes,
            RaftOptions options,
            long seed,
            long nowNanos) {
        this(recovered, initialNodes, List.of(), options, seed, nowNanos);
    }

    private static Configurations configurationsOf(RecoveredReplica recovered) {
        Configurations configurations = new Configurations();
        SnapshotMeta snapshot = recovered.snapshot();
        if (snapshot != null) {
            configurations.begin(snapshot.configurationIndex(), snapshot.membership());
        } else if (recovered.founding() != null) {
            configurations.begin(0, recovered.founding().initial());
        }
        for (Entry entry : recovered.configurations()) {
            if (entry.index() > configurations.current().index()) {
                configurations.appended(entry);
            }
        }
        return configurations;
    }

    /**
     * Handles one event. Never blocks, and does not throw for anything that a peer or disk can cause.
     * @param nowNanos monotonic time; an earlier value than before is treated as the latest seen
     * @param wallMillis epoch time, used only for entry timestamps and to detect clock jumps
     */
    public void step(long nowNanos, long wallMillis, Event event) {
        if (fault != null) {
            return;
        }
        this.nowNanos = Math.max(this.nowNanos, nowNanos);
        this.wallMillis = wallMillis;
        if (Slumber.isUse(event)) {
            ReplicaId by = event instanceof Event.Received received ? received.from() : null;
            behaviour.onUse(by, Slumber.isOfClient(event));
        }
        if (event instanceof Event.Received received) {
            receive(received.from(), received.message());
        } else if (event instanceof Event.Propose propose) {
            behaviour.onPropose(propose.ticket(), propose.kind(), propose.payload());
        } else if (event instanceof Event.Read read) {
            behaviour.onRead(Ticket.local(read.id()), read.byLease());
        } else if (event instanceof Event.Transfer transfer) {
            behaviour.onTransfer(transfer.id(), transfer.target());
        } else if (event instanceof Event.ChangeMembership change) {
            behaviour.onChangeMembership(change.id(), change.change());
        } else if (event instanceof Event.Persisted persisted) {
            disk.persisted(persisted.token());
        } else if (event instanceof Event.Applied applied) {
            commits.applied(applied.index());
            evict();
        } else if (event instanceof Event.Loaded loaded) {
            List<Entry> entries = log.stillHeld(loaded.entries());
            commits.loaded(loaded.from(), entries);
            behaviour.onLoaded(loaded.from(), entries);
            if (repair.onLoaded(loaded.from(), entries)) {
                behaviour.acknowledgeAgain();
            }
        } else if (event instanceof Event.Damaged damaged) {
            damaged(damaged.at(), damaged.why());
        } else if (event instanceof Event.Snapshots concerning) {
            snapshots.on(concerning.news());
        } else if (event instanceof Event.Unsent unsent) {
            behaviour.onUnsent(unsent.to(), unsent.append());
        } else if (event instanceof Event.Connected connected) {
            unreachable.remove(connected.peer());
            hint.connected(connected.peer());
            behaviour.onConnected(connected.peer());
            namesake.met(connected.peer());
        } else if (event instanceof Event.Beat) {
            behaviour.onBeat();
        } else if (event instanceof Event.StoodStill) {
            behaviour.onStoodStill();
        } else if (event instanceof Event.Resign) {
            behaviour.onResign();
        } else if (event instanceof Event.Disconnected disconnected) {
            unreachable.add(disconnected.peer());
            behaviour.onDisconnected(disconnected.peer());
        } else if (event instanceof Event.Suspected suspected) {
            behaviour.onSuspected(suspected.host());
        } else if (event instanceof Event.Hashed hashed) {
            states.hashed(hashed.hash());
        } else if (event instanceof Event.RoomChanged changed) {
            disk.roomChanged(changed.room());
        } else if (event instanceof Event.Unwritten unwritten) {
            disk.refused(unwritten.log());
        } else if (event instanceof Event.Failed failed) {
            halt(failed.fault());
        }
        if (fault == null) {
            snapshots.installArrived();
        }
        if (fault == null && behaviour.deadlineNanos() <= this.nowNanos) {
            behaviour.onDeadline();
        }
        assert fault != null || invariants.hold();
    }

    /**
     * Emits the effects of all events since the last call, in order. They are batched into one {@link Effect.Persist} and as few messages per follower as possible.
     */
    public void drainEffects(Effect.Runner runner) {
        if (fault == null) {
            behaviour.beforeDrain();
            commits.handOut();
            snapshots.takeIfDue();
            snapshots.fetch.giveUpIfNotNeeded();
            news.tell();
        }
        outbox.drainTo(runner);
    }

    /**
     * Returns when the next {@link Event.Wake} is due on the clock of {@link #step}, or {@link #NO_DEADLINE}.
     */
    public long deadlineNanos() {
        return fault != null ? NO_DEADLINE : behaviour.deadlineNanos();
    }

    /**
     * Returns whether anything other than messages waits for the local disk. If not, {@link Event.Persisted} may be deferred until just before the next event.
     */
    public boolean awaitsDisk() {
        return ownState != null || repair.isNeeded() || behaviour.awaitsDisk();
    }

    public ReplicaId self() {
        return self;
    }

    public Role role() {
        return fault != null ? Role.HALTED : behaviour.role();
    }

    /**
     * Returns whether the replica is quiescent. A quiescent follower relies on {@link Event.Suspected} if the host of its {@link #leader} fails.
     */
    public boolean isAsleep() {
        return fault == null && behaviour.isAsleep();
    }

    /**
     * Returns whether this is a quiescent leader whose follower on the host did not agree to quiesce.
     */
    public boolean sleepsWithout(NodeId host) {
        return fault == null && behaviour.sleepsWithout(host);
    }

    /**
     * Returns false if this replica leads and the connected hosts are not a quorum.
     * @param hosts whether a host is connected
     */
    public boolean reachesQuorum(Predicate<NodeId> hosts) {
        return fault != null || behaviour.reachesQuorum(hosts);
    }

    /**
     * Returns the leader of the current term, or null if none is known.
     */
    public @Nullable ReplicaId leader() {
        return leader.replica();
    }

    /**
     * Returns the configured initial voters and the bootstrap record that this replica holds.
     */
    public FoundingState foundingState() {
        return founding.state(true);
    }

    /** Returns the nodes that bootstrap is waiting for; empty once it is complete. */
    public List<NodeId> bootstrapAwaits() {
        return behaviour instanceof FoundingRole role ? role.awaited() : List.of();
    }

    public HardState hardState() {
        return hardState;
    }

    public long term() {
        return hardState.term();
    }

    public LogPosition last() {
        return log.last();
    }

    public long commitIndex() {
        return commits.committed();
    }

    public long appliedIndex() {
        return commits.applied();
    }

    public @Nullable Fault fault() {
        return fault;
    }

    /**
     * Returns whether this replica leads and its commits depend on witnesses.
     */
    public boolean runsOnWitness() {
        return behaviour instanceof Leader leading
                && fault == null
                && leading.witnesses().areNeeded();
    }

    /**
     * Returns the progress of all other replicas; empty unless this replica leads.
     * @param nowNanos the time on the clock of {@link #step}
     */
    public List<PeerProgress> peers(long nowNanos) {
        return behaviour instanceof Leader leading && fault == null
                ? new PeerReport(this).of(leading, nowNanos)
                : List.of();
    }

    /**
     * Returns the nodes that are up to date and would keep leadership if given it. Empty unless this replica leads with no transfer or membership change in progress.
     */
    public List<NodeId> substitutes() {
        return behaviour instanceof Leader leading && fault == null
                ? leading.substitutes()
                : List.of();
    }

    /**
     * Returns whether a leadership transfer is in progress, so that another would be refused.
     */
    public boolean isTransferring() {
        return behaviour instanceof Leader leading && fault == null && leading.isTransferring();
    }

    /**
     * Returns the size of this term's uncommitted entries; 0 unless this replica leads.
     */
    public long uncommittedBytes() {
        return behaviour instanceof Leader leading && fault == null
                ? leading.uncommittedBytes()
                : 0;
    }

    /**
     * Returns whether the replica halted because its log or state differs from the majority's, so that its query results may be wrong.
     */
    public boolean isDistrusted() {
        return states.isDistrusted();
    }

    /**
     * Returns the timestamp that a new entry would get, which may be ahead of the clock; {@code wallMillis} unless this replica leads.
     * @param nowNanos the time on the clock of {@link #step}
     */
    public long timestampMillis(long nowNanos, long wallMillis) {
        return behaviour instanceof Leader leading && fault == null
                ? leading.timestampMillis(wallMillis, nowNanos)
                : wallMillis;
    }

    /**
     * Returns the size of the entries committed since startup and not yet applied.
     */
    public long unappliedBytes() {
        return commits.unappliedBytes();
    }

    /**
     * Returns the last index of the latest durable snapshot, or 0.
     */
    public long snapshotIndex() {
        return snapshots.newestIndex();
    }

    /**
     * Returns the term at an index of the log or at its base, otherwise -1.
     */
    public long termAt(long index) {
        return log.termAt(index);
    }

    /**
     * Returns the first index that has not been compacted.
     */
    public long firstIndex() {
        return log.base().index() + 1;
    }

    /**
     * Returns the current membership, committed or not. Requires a bootstrap record.
     */
    Membership membership() {
        return configurations.current().membership();
    }


    long now() {
        return nowNanos;
    }

    long wallMillis() {
        return wallMillis;
    }

    Behaviour behaviour() {
        return behaviour;
    }

    /**
     * Returns whether votes are refused now, except in a campaign that the leader requested.
     */
    boolean refusesVotes() {
        return leader.isHeard() || promises.hold();
    }

    boolean isReachable(NodeId node) {
        return !unreachable.contains(node);
    }

    void setHardState(HardState next) {
        assert next.term() >= hardState.term() : "term would go from " + hardState + " to " + next;
        if (next.term() > hardState.term()) {
            leader.newTerm();
            disk.newTerm();
        }
        hardState = next;
        outbox.hardStateChanged();
    }

    void becomeFollower(long term) {
        if (term > hardState.term()) {
            setHardState(hardState.withTerm(term));
        }
        become(new Follower(this));
    }

    void become(Behaviour next) {
        behaviour.onLeave();
        behaviour = next;
        leader.becomes(next instanceof Leader ? self : null);
        announceRole();
        next.onEnter();
    }

    /**
     * Truncates a conflicting suffix. Halts and returns false if part of it is committed.
     */
    void truncateFrom(long index) {
        if (index <= commits.committed()) {
            halt(
                    new Fault(
                            Fault.Code.BUG,
                            self + " was asked to truncate its log from index " + index + ", but its commit index is " + commits.committed() + ". Two leaders disagree on committed entries, so a member" + " has lost acknowledged data. Nothing was truncated; " + "compare the members' logs before continuing."));
            return;
        }
        disk.truncatedFrom(index);
        log.truncateFrom(index);
        repair.truncatedFrom(index);
    }

    /**
     * Replaces the log, or a prefix of it, with an installed snapshot.
     */
    void logRestartsAt(LogPosition position, long timestampMillis) {
        if (log.holds(position)) {
            repair.forgetUpTo(position.index());
        } else {
            disk.truncatedFrom(1);
            repair.truncatedFrom(0);
        }
        log.restartAt(position, timestampMillis);
    }

    /**
     * Handles a load that failed because the entry is corrupt.
     */
    private void damaged(LogPosition at, Fault why) {
        commits.loaded(at.index(), List.of());
        behaviour.onLoaded(at.index(), List.of());
        boolean unusedRepaired = repair.onLoaded(at.index(), List.of());
        if (at.index() > log.base().index() && log.holds(at)) {
            repair.found(at.index(), why);
            behaviour.onDamaged();
            if (at.index() <= commits.handed()) {
                snapshots.on(new SnapshotEvent.Crowded()); // a local snapshot can replace the entry
            }
        }
    }

    void halt(Fault why) {
        if (fault == null) {
            boolean led = behaviour instanceof Leader;
            fault = why;
            leader.becomes(null);
            outbox.halt(why);
            if (led) {
                outbox.resign(((Leader) behaviour).followers());
            }
        }
    }

    /**
     * Evicts committed, durable entries, which can be loaded again. Entries that nothing needs go immediately, so the garbage collector does not copy them. Entries waiting for the state machine have a higher limit.
     */
    void evict() {
        long durable = disk.durableIndex();
        long most = (long) options.cacheBytes() + options.maxUncommittedBytes();
        log.evict(Math.min(durable, commits.handed()), options.cacheBytes());
        log.evict(Math.min(durable, commits.committed()), most);
        log.evict(Math.min(durable, behaviour.heldByAll(commits.applied())), 0);
    }

    /**
     * Returns the size of the cached entries.
     */
    public long cachedBytes() {
        return log.cacheBytes();
    }

    /**
     * Releases all memory that is not required, regardless of the configured cache size.
     */
    public void freeMemory() {
        outbox.shrink();
        log.evictAll(Math.min(disk.durableIndex(), commits.committed()));
    }

    void announceRole() {
        outbox.add(new Effect.RoleChanged(behaviour.role(), hardState.term(), leader()));
    }

    private void receive(ReplicaId from, Message message) {
        if (from.equals(self)) {
            return;
        }
        if (from.equals(leader())) {
            hint.heard();
        }
        if (message instanceof FoundingState state) {
            if (!namesake.isOfAnother(from, state)) {
                behaviour.onFoundingState(from, state);
            }
        } else if (!founding.isComplete()) {
            return; // no votes or acknowledgements until bootstrap is complete
        } else if (namesake.isSuspect(from, message)) {
            return; // another group's log positions are meaningless here
        } else if (message instanceof FetchSnapshot request) {
            snapshots.onFetch(from, request);
        } else if (message instanceof SnapshotChunk chunk) {
            snapshots.fetch.onChunk(from, chunk);
        } else if (message instanceof FetchEntry request) {
            repair.onFetch(from, request);
        } else if (message instanceof EntryCopy copy) {
            repair.onCopy(copy);
        } else if (message instanceof RequestPreVote request) {
            voter.onRequestPreVote(from, request);
        } else if (message instanceof RequestVote request) {
            voter.onRequestVote(from, request);
        } else if (message.term() < hardState.term()) {
            StaleTerm.answer(this, from, message);
        } else {
            // A granted pre-vote carries a term that has not started yet.
            if (message.term() > hardState.term()
                    && !(message instanceof PreVoteReply reply && reply.granted())) {
                becomeFollower(message.term());
            }
            behaviour.onMessage(from, message);
        }
    }
}
