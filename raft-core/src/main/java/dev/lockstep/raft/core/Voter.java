package dev.lockstep.raft.core;

import dev.lockstep.raft.message.PreVoteReply;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.VoteReply;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;

/**
 * Handles vote and pre-vote requests in every role. It does not check the sender's membership; the candidate does that when it counts votes. Otherwise a new voter that some replicas do not know yet could deadlock an election.
 */
final class Voter {
    private final RaftCore core;

    Voter(RaftCore core) {
        this.core = core;
    }

    /**
     * Reports whether this replica would grant its vote, without changing term or vote (§9.6).
     */
    void onRequestPreVote(ReplicaId from, RequestPreVote request) {
        // A replica that never learned of its removal campaigns. Record it so it can be added
        // again.
        if (!core.membership().contains(from)) {
            core.outsiders.heard(from, core.now());
        }
        boolean granted =
                request.term() > core.term() && isUpToDate(request.last()) && !core.refusesVotes();
        if (granted) {
            core.outbox.send(from, new PreVoteReply(request.term(), true));
        } else if (core.term() > 0) {
            core.outbox.send(from, refusal());
        }
    }

    private PreVoteReply refusal() {
        ReplicaId leader = core.leader.isHeard() ? core.leader() : null;
        return new PreVoteReply(
                core.term(), false, leader == null ? null : leader.node(), leader != null);
    }

    void onRequestVote(ReplicaId from, RequestVote request) {
        if (request.term() < core.term()) {
            StaleTerm.answer(core, from, request);
            return;
        }
        if (request.term() > core.term()) {
            if (core.refusesVotes() && !request.transfer()) {
                return; // a follower with a live leader ignores disruptive servers (§4.2.3)
            }
            core.becomeFollower(request.term());
        }
        boolean granted =
                core.hardState().mayVoteFor(from)
                        && (request.transfer() || !core.promises.hold())
                        && isUpToDate(request.last());
        if (granted) {
            if (core.hardState().vote() == null) {
                core.setHardState(core.hardState().withVote(from));
            }
            core.behaviour().onVoteGranted();
        }
        // A vote lost in a restart could be cast again in the same term and elect two leaders, so
        // the reply waits for the disk.
        core.outbox.sendDurably(from, new VoteReply(core.term(), granted));
    }

    /**
     * Returns whether the candidate's log is at least as up to date as this one (§3.6.1). Entries that a full disk rejected are ignored, as after a restart. Otherwise two such replicas could refuse each other while the third is down.
     */
    private boolean isUpToDate(LogPosition last) {
        return last.compareTo(core.disk.writableLast()) >= 0;
    }
}
