package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.AppendRejected;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.InstallPosition;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.SleepReply;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;

/**
 * Handles a message of an older term. Requests get a response with the current term, so a stale leader steps down (§3.3). Responses are dropped.
 *
 * <p>The sender may already lead or campaign in the current term. A heartbeat response therefore carries round 0, since the old round could confirm later reads, and a vote request gets a response that counts in no election.
 */
final class StaleTerm {
    private StaleTerm() {}

    static void answer(RaftCore core, ReplicaId from, Message message) {
        if (message instanceof AppendEntries append) {
            core.outbox.send(
                    from,
                    new AppendRejected(core.term(), append.previous().index(), LogPosition.ZERO));
        } else if (message instanceof Heartbeat || message instanceof RequestVote) {
            core.outbox.send(
                    from,
                    new HeartbeatReply(
                            core.term(),
                            0,
                            0,
                            core.health.stalledMillis(),
                            core.options.electionPriority()));
        } else if (message instanceof InstallSnapshot offer) {
            core.outbox.send(
                    from,
                    new AppendRejected(core.term(), offer.position().index(), LogPosition.ZERO));
        } else if (message instanceof InstallPosition offer) {
            core.outbox.send(
                    from,
                    new AppendRejected(
                            core.term(), offer.meta().position().index(), LogPosition.ZERO));
        } else if (message instanceof RequestSleep request) {
            core.outbox.send(from, new SleepReply(core.term(), request.attempt(), false));
        } else if (message instanceof RequestReadIndex request) {
            core.outbox.send(from, new ReadIndexReply(core.term(), request.id(), false, 0));
        } else if (message instanceof ForwardProposal forward) {
            core.outbox.add(
                    new Effect.Refused(
                            new Ticket(from, forward.id()), Effect.Refused.Reason.NO_LEADER));
        }
    }
}
