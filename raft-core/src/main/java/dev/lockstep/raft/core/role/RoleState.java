package dev.lockstep.raft.core.role;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.core.history.Abstention;
import dev.lockstep.raft.core.placement.ReachRelay;
import dev.lockstep.raft.core.read.ReadHandler;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ReachProbe;
import dev.lockstep.raft.message.StateReport;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.StateHash;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The state and event handlers of one role. Each role transition creates a new instance. */
public abstract sealed class RoleState
        permits RestoreRole, BootstrapRole, Follower, Candidate, Leader {
    final RaftState state;
    final RoleManager roles;

    RoleState(RaftState state, RoleManager roles) {
        this.state = state;
        this.roles = roles;
    }

    public abstract Role role();

    /** Returns when {@link #onDeadline} is due. */
    public abstract long deadlineNanos();

    public abstract void onDeadline();

    /** Called when all leaders on this host send their heartbeats together. */
    public void onHeartbeatDue() {}

    /** Returns whether the replica is quiescent and runs no timers. */
    public boolean isQuiescent() {
        return false;
    }

    /**
     * Returns whether this is a quiescent leader whose follower on the host did not agree to
     * quiesce.
     */
    public boolean isQuiescentWithout(NodeId host) {
        return false;
    }

    /**
     * Returns the highest index, at most {@code index}, up to which no live follower needs entries.
     */
    public long heldByAll(long index) {
        return index;
    }

    /** Returns whether a leader has a quorum on these hosts; true in other roles. */
    public boolean reachesQuorum(Predicate<NodeId> hosts) {
        return true;
    }

    /**
     * Ends quiescence because the group is in use.
     *
     * @param by the sender, or null if the activity is not a message
     * @param byClient whether the activity is a client request
     */
    public void onActivity(@Nullable ReplicaId by, boolean byClient) {}

    /** Called when a host appears to have failed, or reports that it does not lead this group. */
    public void onSuspected(NodeId host) {}

    /** Handles a message of the current term, or one to which terms do not apply. */
    public abstract void onMessage(ReplicaId from, Message message);

    /**
     * Handles a local or forwarded read; refuses it by default.
     *
     * @param byLease whether a leader with a lease may respond immediately
     */
    public void onRead(Ticket ticket, boolean byLease) {
        ReadHandler.refuse(state.outbox, state.terms.current(), ticket);
    }

    private String notLeading() {
        ReplicaId leader = state.knownLeader.replica();
        return state.env.self().node()
                + " does not lead; "
                + (leader == null ? "no leader is known here" : "ask " + leader.node());
    }

    public void onTransfer(long id, @Nullable NodeId target) {
        state.outbox.add(new Effect.TransferAborted(id, notLeading()));
    }

    public void onChangeMembership(Event.ChangeMembership request) {
        state.outbox.add(new Effect.ChangeRefused(request.id(), notLeading(), true));
    }

    /** Replies to a bootstrap query, and records a non-member that belongs to the same group. */
    public void onFoundingState(ReplicaId from, FoundingState theirs) {
        if (state.bootstrap.isComplete()
                && state.bootstrap.agreesWith(theirs.founding())
                && !state.configurations.membership().contains(from)) {
            state.nonMembers.heard(from, state.env.now());
        }
        if (!theirs.answer()) {
            state.outbox.sendDurably(from, state.histories.state(true));
        }
    }

    /** Responds to or relays a probe of the leader. */
    public void onReachProbe(ReplicaId from, ReachProbe probe) {
        ReachRelay.onProbe(
                state.env.self(),
                state.knownLeader.replica(),
                state.configurations.membership(),
                state.outbox,
                from,
                probe);
    }

    /** Called with the voters of the host's other groups. */
    public void onClusterVoters(List<NodeId> voters) {}

    public void onHostHasData() {}

    /** Returns whether the group is known to be new, and waits for other hosts to open it. */
    public boolean isPending() {
        return false;
    }

    /** Called when all hosts that a sole voter queried at startup have responded. */
    public void onHostsResponded() {}

    /** Returns the other nodes from which bootstrap still needs a response. */
    public List<NodeId> awaited() {
        return List.of();
    }

    /** Called when the runtime wants the replicas to run their state hashers. */
    public void onCompareStates() {}

    public void onCompareUrgently(long afterIndex, boolean mayOmitParts) {}

    public void onCompareLearners() {}

    /** Called when this replica has computed a state hash. */
    public void onStateHash(StateHash hash) {}

    final StateReport report(StateHash hash) {
        return new StateReport(
                state.terms.current(), hash, state.health.standing(), state.health.openedIndex());
    }

    /** Creates a heartbeat reply, from which a leader also reads a learner's standing. */
    public final HeartbeatReply heartbeatReply(long round, long promiseNanos) {
        long stallMillis = state.health.reportedStallMillis();
        int priority =
                state.health.reportedPriority(
                        state.configurations.membership(), state.log.commands().hasSeen());
        return new HeartbeatReply(
                state.terms.current(), round, promiseNanos, stallMillis, priority);
    }

    /** Returns whether this replica must not support a candidate, which may be itself. */
    public final boolean abstainsFrom(ReplicaId candidate, LogPosition last) {
        Abstention abstention = state.abstention();
        return abstention != null && abstention.bars(candidate, last, state.commits.committed());
    }

    /** Returns whether no snapshot is requested, being taken, being fetched or pending. */
    final boolean snapshotsAreIdle() {
        return state.snapshots.isIdle()
                && state.snapshotTaker.isIdle()
                && (!state.hasSnapshotFetcher() || state.snapshotFetcher().isIdle());
    }

    /** Called when a member needs an entry that has been compacted from this log. */
    void onSnapshotNeeded(ReplicaId from) {}

    /** Called when an entry of this log is found to be corrupt. */
    public void onCorruption() {}

    public void onEnter() {}

    void onLeave() {}

    public void onConnected(NodeId peer) {}

    /** Called when the transport refused an append, possibly of an earlier term. */
    public void onUnsent(ReplicaId to, AppendEntries append) {}

    public void onResign() {}

    /** Called after a process pause, during which the silence of peers means nothing. */
    public void onProcessPause() {}

    /** Restarts the timers that were set with an earlier election timeout or heartbeat interval. */
    public void onTimeoutsChanged() {}

    /** Called when bulk data may explain the silence of a peer. */
    public void onSlowLink(Event.SlowLink link) {}

    public void onDisconnected(NodeId peer) {}

    public void onNotListening(NodeId peer) {}

    public void onDurable() {}

    /** Called when the acknowledgeable part of the log changed, after a repair or a full disk. */
    public void acknowledgeAgain() {}

    /** Returns whether {@link #onDurable} could make progress now. */
    public boolean awaitsDisk() {
        return true;
    }

    /** Called after granting a pre-vote to a candidate whose log ends at {@code last}. */
    public void onPreVoteGranted(ReplicaId candidate, LogPosition last) {}

    public void onVoteGranted() {}

    /** Shortens the election timeout, because no other replica is about to campaign. */
    void expediteElection() {}

    /**
     * Called with entries read from disk.
     *
     * @param entries those that are still in the log; may be empty
     */
    public void onLoaded(long from, List<Entry> entries) {}

    /** Adds the batched effects of all events since the last drain. */
    public void beforeDrain() {}
}
