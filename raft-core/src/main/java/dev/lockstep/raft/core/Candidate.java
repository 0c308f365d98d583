package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.InstallPosition;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.PreVoteReply;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.message.VoteReply;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.quorum.VoteTally;

/**
 * Campaigns in two rounds. The pre-vote asks whether a quorum would elect this replica without starting a term, so a server that returns from a partition does not disrupt the group (§9.6). The second round requests votes in a new term (§3.4).
 */
final class Candidate extends Behaviour {
    private static final int FIRST_ROUNDS = 10;

    private final boolean preVote;

    /**
     * Whether the leader requested this campaign.
     */
    private final boolean transfer;

    private final VoteTally tally;
    private final ElectionTimer timer;

    /**
     * The remaining number of retries with a short timeout.
     */
    private final int hurries;

    private Candidate(RaftCore core, boolean preVote, boolean transfer, int hurries) {
        super(core);
        assert !core.self.isWitness() : core.self + " campaigns";
        this.hurries = hurries;
        this.preVote = preVote;
        this.transfer = transfer;
        this.tally = new VoteTally(core.membership());
        this.timer = new ElectionTimer(core);
        if (hurries > 0) {
            timer.postpone(core.now() + core.options.heartbeatInterval().toNanos());
        }
    }

    /**
     * Creates a candidate for the pre-vote round.
     */
    static Candidate asking(RaftCore core) {
        return new Candidate(core, true, false, 0);
    }

    /**
     * Creates the candidate for a group's first pre-vote. It retries quickly, because voters ignore it until they know that bootstrap is complete.
     */
    static Candidate first(RaftCore core) {
        return new Candidate(core, true, false, FIRST_ROUNDS);
    }

    /**
     * Starts a new term and requests votes.
     * @param transfer whether the leader requested the campaign, which skips the pre-vote
     */
    static void campaignFor(RaftCore core, boolean transfer) {
        core.setHardState(core.hardState().withTerm(core.term() + 1).withVote(core.self));
        core.become(new Candidate(core, false, transfer, 0));
    }

    @Override
    Role role() {
        return preVote ? Role.PRE_CANDIDATE : Role.CANDIDATE;
    }

    @Override
    long deadlineNanos() {
        return timer.deadlineNanos();
    }

    @Override
    void onEnter() {
        LogPosition last = core.disk.writableLast();
        if (preVote) {
            toVoters(new RequestPreVote(core.term() + 1, last));
            tally.record(core.self, true);
            conclude();
        } else {
            // The request waits until term, vote and log are durable. Otherwise a restarted replica
            // could campaign again in this term with a shorter log and count a vote given to the
            // longer one. Its own vote also counts only once it is durable.
            toVoters(new RequestVote(core.term(), last, transfer));
        }
    }

    @Override
    void onDurable() {
        if (!preVote && core.disk.termIsDurable()) {
            tally.record(core.self, true);
            conclude();
        }
    }

    @Override
    void onDeadline() {
        core.become(new Candidate(core, true, false, Math.max(0, hurries - 1)));
    }

    @Override
    void onDamaged() {
        core.becomeFollower(core.term());
    }

    @Override
    void onMessage(ReplicaId from, Message message) {
        if (message instanceof PreVoteReply reply) {
            onPreVoteReply(from, reply);
        } else if (message instanceof VoteReply reply) {
            if (!preVote) {
                tally.record(from, reply.granted());
                conclude();
            }
        } else if (message instanceof AppendEntries
                || message instanceof Heartbeat
                || message instanceof RequestSleep
                || message instanceof InstallSnapshot
                || message instanceof InstallPosition) {
            core.becomeFollower(core.term());
            core.behaviour().onMessage(from, message);
        } else if (message instanceof Resignation) {
            boolean unusedNews = core.leader.resigns(from); // its appends may still arrive
        } else if (message instanceof RequestReadIndex request) {
            onRead(new Ticket(from, request.id()), request.byLease());
        } else if (message instanceof ForwardProposal forward) {
            onPropose(new Ticket(from, forward.id()), forward.kind(), forward.payload());
        }
    }

    private void onPreVoteReply(ReplicaId from, PreVoteReply reply) {
        boolean ofThisRound =
                reply.granted() ? reply.term() == core.term() + 1 : reply.term() == core.term();
        if (preVote && ofThisRound) {
            tally.record(from, reply.granted());
            conclude();
        }
    }

    private void conclude() {
        switch (tally.result()) {
            case WON -> {
                if (!preVote) {
                    core.become(new Leader(core));
                } else if (core.promises.hold()) {
                    // a lease promise also forbids voting for oneself
                    core.becomeFollower(core.term());
                } else {
                    campaignFor(core, false);
                }
            }
            case LOST -> core.becomeFollower(core.term());
            case PENDING -> {}
        }
    }

    private void toVoters(Message request) {
        for (ReplicaId replica : core.membership().replicas()) {
            if (!replica.equals(core.self) && core.membership().isVoter(replica)) {
                if (preVote) {
                    core.outbox.send(replica, request);
                } else {
                    core.outbox.sendDurably(replica, request);
                }
            }
        }
    }
}
