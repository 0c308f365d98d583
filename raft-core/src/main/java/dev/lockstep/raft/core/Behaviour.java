package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.StateHash;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state and event handlers of one role. Each role transition creates a new instance.
 */
abstract sealed class Behaviour permits FoundingRole, Follower, Candidate, Leader {
    final RaftCore core;

    Behaviour(RaftCore core) {
        this.core = core;
    }

    abstract Role role();

    /**
     * Returns when {@link #onDeadline} is due.
     */
    abstract long deadlineNanos();

    abstract void onDeadline();

    /**
     * Called when all leaders on this host send their heartbeats together.
     */
    void onBeat() {}

    /**
     * Returns whether the replica is quiescent and runs no timers.
     */
    boolean isAsleep() {
        return false;
    }

    /**
     * Returns whether this is a quiescent leader whose follower on the host did not agree to quiesce.
     */
    boolean sleepsWithout(NodeId host) {
        return false;
    }

    /**
     * Returns the highest index, at most {@code index}, up to which no live follower needs entries.
     */
    long heldByAll(long index) {
        return index;
    }

    /**
     * Returns whether a leader has a quorum on these hosts; true in other roles.
     */
    boolean reachesQuorum(Predicate<NodeId> hosts) {
        return true;
    }

    /**
     * Ends quiescence because the group is in use.
     * @param by the sender, or null if the activity is not a message
     * @param byClient whether the activity is a client request
     */
    void onUse(@Nullable ReplicaId by, boolean byClient) {}

    /**
     * Called when a host appears to have failed, or reports that it does not lead this group.
     */
    void onSuspected(NodeId host) {}

    /**
     * Handles a message of the current term, or one to which terms do not apply.
     */
    abstract void onMessage(ReplicaId from, Message message);

    /**
     * Handles a proposal; refuses it by default.
     */
    void onPropose(Ticket ticket, EntryKind kind, Payload payload) {
        core.outbox.add(new Effect.Refused(ticket, Effect.Refused.Reason.NO_LEADER));
    }

    /**
     * Handles a local or forwarded read; refuses it by default.
     * @param byLease whether a leader with a lease may respond immediately
     */
    void onRead(Ticket ticket, boolean byLease) {
        if (ticket.origin() == null) {
            core.outbox.add(new Effect.ReadRefused(ticket.id()));
        } else {
            core.outbox.send(
                    ticket.origin(), new ReadIndexReply(core.term(), ticket.id(), false, 0));
        }
    }

    private String notLeading() {
        ReplicaId leader = core.leader();
        return core.self.node()
                + " does not lead; "
                + (leader == null ? "no leader is known here" : "ask " + leader.node());
    }

    void onTransfer(long id, @Nullable NodeId target) {
        core.outbox.add(new Effect.TransferAborted(id, notLeading()));
    }

    void onChangeMembership(long id, MembershipChange change) {
        core.outbox.add(new Effect.ChangeRefused(id, notLeading(), true));
    }

    /**
     * Replies to a bootstrap query, and records a non-member that belongs to the same group.
     */
    void onFoundingState(ReplicaId from, FoundingState state) {
        if (core.founding.isComplete()
                && core.founding.agreesWith(state.founding())
                && !core.membership().contains(from)) {
            core.outsiders.heard(from, core.now());
        }
        if (!state.answer()) {
            core.outbox.sendDurably(from, core.founding.state(true));
        }
    }

    /**
     * Called when this replica has computed a state hash.
     */
    void onStateHash(StateHash hash) {}

    /**
     * Called when a member needs an entry that has been compacted from this log.
     */
    void onTooOld(ReplicaId from) {}

    /**
     * Called when an entry of this log is found to be corrupt.
     */
    void onDamaged() {}

    void onEnter() {}

    void onLeave() {}

    void onConnected(NodeId peer) {}

    /**
     * Called when the transport rejected an append, possibly of an earlier term.
     */
    void onUnsent(ReplicaId to, AppendEntries append) {}

    void onResign() {}

    /**
     * Called after a process pause, during which the silence of peers means nothing.
     */
    void onStoodStill() {}

    void onDisconnected(NodeId peer) {}

    void onDurable() {}

    /**
     * Called when the acknowledgeable part of the log changed, after a repair or a full disk.
     */
    void acknowledgeAgain() {}

    /**
     * Returns whether {@link #onDurable} could make progress now.
     */
    boolean awaitsDisk() {
        return true;
    }

    void onVoteGranted() {}

    /**
     * Shortens the election timeout, because no other replica is about to campaign.
     */
    void hurryElection() {}

    /**
     * Called with entries read from disk.
     * @param entries those that are still in the log; may be empty
     */
    void onLoaded(long from, List<Entry> entries) {}

    /**
     * Adds the batched effects of all events since the last drain.
     */
    void beforeDrain() {}
}
