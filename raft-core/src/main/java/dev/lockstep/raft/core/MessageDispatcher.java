package dev.lockstep.raft.core;

import dev.lockstep.raft.core.role.RaftState;
import dev.lockstep.raft.core.role.RoleManager;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.AppendRejected;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.FetchEntry;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.InstallPosition;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.PreVoteReply;
import dev.lockstep.raft.message.ReachProbe;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.message.ReplicaClosed;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.SleepReply;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.message.VoteReply;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;

/** Routes received messages, and applies the rules on terms that hold in every role (§3.3). */
final class MessageDispatcher {
    private final RaftState state;
    private final RoleManager roles;

    MessageDispatcher(RaftState state, RoleManager roles) {
        this.state = state;
        this.roles = roles;
    }

    void receive(ReplicaId from, Message message) {
        if (from.equals(state.env.self())) {
            return;
        }
        if (state.knownLeader.hasHint()) {
            state.knownLeader.hint().heard(from);
        }
        if (state.env.hasClosedPeers() && showsOpenReplica(message)) {
            state.env.reopened(from.node());
        }
        if (isHandover(message) && message.term() >= state.terms.current()) {
            state.health.transfers.onHandover();
        }
        if (message instanceof FoundingState theirs) {
            onFoundingState(from, theirs);
        } else if (!state.bootstrap.isComplete()) {
            return; // no votes or acknowledgements until bootstrap is complete
        } else if (state.histories.isSuspect(from, message)) {
            return; // another group's log positions are meaningless here
        } else if (isReplication(message) && message.term() == state.terms.current()) {
            roles.current().onMessage(from, message);
        } else {
            receiveOther(from, message);
        }
    }

    private static boolean isReplication(Message message) {
        return message instanceof AppendEntries || message instanceof AppendAccepted;
    }

    private void receiveOther(ReplicaId from, Message message) {
        if (message instanceof ReplicaClosed) {
            if (state.configurations.membership().isVoter(from)) {
                state.env.closed(from.node());
            }
        } else if (message instanceof ReachProbe probe) {
            roles.current().onReachProbe(from, probe);
        } else if (message instanceof FetchSnapshot request) {
            if (state.health.differs() && !from.isWitness()) {
                state.outbox.send(from, SnapshotChunk.NONE); // it could replace the last good state
            } else {
                state.snapshotSender().onFetch(from, request);
            }
        } else if (message instanceof SnapshotChunk chunk) {
            state.snapshotFetcher().onChunk(from, chunk);
            if (chunk.id() == null) {
                state.snapshotSender().onNoSnapshot(from);
            }
        } else if (message instanceof FetchEntry request) {
            state.repair().onFetch(from, request);
        } else if (message instanceof EntryCopy copy) {
            state.repair().onCopy(copy);
        } else if (message instanceof RequestPreVote request
                && roles.current().abstainsFrom(from, request.last())) {
            return;
        } else if (message instanceof RequestVote request
                && roles.current().abstainsFrom(from, request.last())) {
            return;
        } else if (message instanceof RequestPreVote request) {
            if (state.votes().onRequestPreVote(from, request)) {
                roles.current().onPreVoteGranted(from, request.last());
            }
        } else if (message instanceof RequestVote request
                && request.term() >= state.terms.current()) {
            if (state.votes().onRequestVote(from, request)) {
                roles.current().onVoteGranted();
            }
        } else if (message.term() < state.terms.current()) {
            onStaleTerm(from, message);
        } else {
            // A granted pre-vote carries a term that has not started yet.
            if (message.term() > state.terms.current()
                    && !(message instanceof PreVoteReply reply && reply.granted())) {
                roles.becomeFollower(message.term());
            }
            roles.current().onMessage(from, message);
        }
    }

    private static boolean isHandover(Message message) {
        return message instanceof TimeoutNow
                || (message instanceof RequestVote request && request.transfer());
    }

    /** These messages share a lane with {@link ReplicaClosed}, so it cannot overtake them. */
    private static boolean showsOpenReplica(Message message) {
        return message instanceof Heartbeat
                || message instanceof HeartbeatReply
                || message instanceof RequestPreVote
                || message instanceof PreVoteReply
                || message instanceof RequestVote
                || message instanceof VoteReply;
    }

    private void onFoundingState(ReplicaId from, FoundingState theirs) {
        if (theirs.answer() && theirs.topic() == FoundingState.Topic.UNOPENED) {
            state.unopened.responded(from.node()); // it says nothing about that host's record
            return;
        }
        boolean waited = state.histories.awaitsResponses();
        if (!state.histories.haltIfOutranked(from, theirs)) {
            roles.current().onFoundingState(from, theirs);
            if (waited && !state.histories.awaitsResponses()) {
                roles.current().onHostsResponded();
            }
        }
    }

    /** Handles a message to a halted replica, which only reports a conflicting history. */
    void receiveAfterHalt(Fault fault, ReplicaId from, Message message) {
        if (fault.code() == Fault.Code.FOUNDING_MISMATCH
                && message instanceof FoundingState theirs) {
            state.histories.respondAfterHalt(from, theirs);
        }
    }

    /**
     * Handles a message of an older term. Requests get a response with the current term, so a stale
     * leader steps down (§3.3). Responses are dropped.
     *
     * <p>The sender may already lead or campaign in the current term. A heartbeat response
     * therefore carries round 0, since the old round could confirm later reads, and a vote request
     * gets a response that counts in no election.
     */
    private void onStaleTerm(ReplicaId from, Message message) {
        switch (message) {
            case AppendEntries append ->
                    state.outbox.send(
                            from,
                            new AppendRejected(
                                    state.terms.current(),
                                    append.previous().index(),
                                    LogPosition.ZERO));
            case Heartbeat _, RequestVote _ ->
                    state.outbox.send(from, roles.current().heartbeatReply(0, 0));
            case InstallSnapshot offer ->
                    state.outbox.send(
                            from,
                            new AppendRejected(
                                    state.terms.current(),
                                    offer.position().index(),
                                    LogPosition.ZERO));
            case InstallPosition offer ->
                    state.outbox.send(
                            from,
                            new AppendRejected(
                                    state.terms.current(),
                                    offer.meta().position().index(),
                                    LogPosition.ZERO));
            case RequestSleep request ->
                    state.outbox.send(
                            from, new SleepReply(state.terms.current(), request.attempt(), false));
            case RequestReadIndex request ->
                    state.outbox.send(
                            from,
                            new ReadIndexReply(state.terms.current(), request.id(), false, 0));
            default -> {}
        }
    }
}
