package dev.lockstep.raft.core.election;

import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.log.DurabilityTracker;
import dev.lockstep.raft.core.membership.NonMembers;
import dev.lockstep.raft.core.read.LeasePromise;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.KnownLeader;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.RoleTransitions;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.message.PreVoteReply;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.VoteReply;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;

/**
 * Handles vote and pre-vote requests in every role. It does not check the sender's membership; the
 * candidate does that when it counts votes. Otherwise a new voter that some replicas do not know
 * yet could deadlock an election.
 */
public final class VoteHandler {
    private final Environment env;
    private final TermState terms;
    private final Outbox outbox;
    private final KnownLeader knownLeader;
    private final Configurations configurations;
    private final DurabilityTracker disk;
    private final LeasePromise promises;
    private final NonMembers nonMembers;
    private final RoleTransitions transitions;

    public VoteHandler(
            Environment env,
            TermState terms,
            Outbox outbox,
            KnownLeader knownLeader,
            Configurations configurations,
            DurabilityTracker disk,
            LeasePromise promises,
            NonMembers nonMembers,
            RoleTransitions transitions) {
        this.env = env;
        this.terms = terms;
        this.outbox = outbox;
        this.knownLeader = knownLeader;
        this.configurations = configurations;
        this.disk = disk;
        this.promises = promises;
        this.nonMembers = nonMembers;
        this.transitions = transitions;
    }

    /** Reports whether this replica would grant its vote, without changing term or vote (§9.6). */
    public boolean onRequestPreVote(ReplicaId from, RequestPreVote request) {
        // A replica that never learned of its removal campaigns. Record it so it can be added
        // again.
        if (!configurations.membership().contains(from)) {
            nonMembers.heard(from, env.now());
        }
        boolean granted =
                request.term() > terms.current() && isUpToDate(request.last()) && !refusesVotes();
        if (granted) {
            outbox.send(from, new PreVoteReply(request.term(), true));
        } else if (terms.current() > 0) {
            outbox.send(from, refusal());
        }
        return granted;
    }

    private PreVoteReply refusal() {
        ReplicaId leader = knownLeader.isHeard() ? knownLeader.replica() : null;
        return new PreVoteReply(
                terms.current(), false, leader == null ? null : leader.node(), leader != null);
    }

    /**
     * Handles a request of the current or a later term, and returns whether the vote was granted.
     */
    public boolean onRequestVote(ReplicaId from, RequestVote request) {
        if (request.term() > terms.current()) {
            if (refusesVotes() && !request.transfer()) {
                return false; // a follower with a live leader ignores disruptive servers (§4.2.3)
            }
            transitions.becomeFollower(request.term());
        }
        assert request.term() == terms.current()
                : request + " is decided in term " + terms.current();
        // The vote rule (§3.4, §3.6.1). A promise to a leader with a lease yields to a transfer.
        boolean granted =
                terms.hardState().mayVoteFor(from)
                        && (request.transfer() || !promises.isActive())
                        && isUpToDate(request.last());
        if (granted && terms.hardState().vote() == null) {
            terms.voteFor(from);
        }
        // A vote lost in a restart could be cast again in the same term and elect two leaders, so
        // the reply waits for the disk.
        outbox.sendDurably(from, new VoteReply(terms.current(), granted));
        return granted;
    }

    /**
     * Returns whether the candidate's log is at least as up to date as this one (§3.6.1). Entries
     * that a full disk refused are ignored, as after a restart. Otherwise two such replicas could
     * refuse each other while the third is down.
     */
    private boolean isUpToDate(LogPosition last) {
        return last.compareTo(disk.writableLast()) >= 0;
    }

    /** Returns whether votes are refused now, except in a campaign that the leader requested. */
    private boolean refusesVotes() {
        return knownLeader.isHeard() || promises.isActive();
    }
}
