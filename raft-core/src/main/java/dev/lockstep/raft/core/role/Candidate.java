package dev.lockstep.raft.core.role;

import dev.lockstep.raft.core.election.ElectionTimer;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.LeaderFailureHint;
import dev.lockstep.raft.message.AppendEntries;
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
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.quorum.VoteTally;

/**
 * Campaigns in two rounds. The pre-vote asks whether a quorum would elect this replica without
 * starting a term, so a server that returns from a partition does not disrupt the group (§9.6). The
 * second round requests votes in a new term (§3.4).
 */
public final class Candidate extends RoleState {
    private static final int FIRST_ROUNDS = 10;

    private final boolean preVote;

    /** Whether the leader requested this campaign. */
    private final boolean transfer;

    private final VoteTally tally;
    private final ElectionTimer timer;

    /** The remaining number of retries with a short timeout. */
    private final int fastRetries;

    /** Whether this campaign follows a failure hint, so that others probably campaign too. */
    private final boolean early;

    /** When an early campaign starts again after a refusal. */
    private long retryNanos = Environment.NO_DEADLINE;

    private Candidate(
            RaftState state, RoleManager roles, boolean preVote, boolean transfer, int hurries) {
        super(state, roles);
        assert !state.env.self().isWitness() : state.env.self() + " campaigns";
        this.fastRetries = hurries;
        this.preVote = preVote;
        this.early = state.knownLeader.hasHint() && state.knownLeader.hint().mayCampaignEarly();
        this.transfer = transfer;
        this.tally = new VoteTally(state.configurations.membership());
        this.timer = new ElectionTimer(state.env, state.disk);
        if (hurries > 0) {
            timer.postpone(state.env.now() + state.env.heartbeatNanos());
        }
    }

    /** Creates a candidate for the pre-vote round. */
    static Candidate forPreVote(RaftState state, RoleManager roles) {
        return new Candidate(state, roles, true, false, 0);
    }

    /**
     * Creates the candidate for a group's first pre-vote. It retries quickly, because voters ignore
     * it until they know that bootstrap is complete.
     */
    public static Candidate first(RaftState state, RoleManager roles) {
        return new Candidate(state, roles, true, false, FIRST_ROUNDS);
    }

    /**
     * Starts a new term and requests votes.
     *
     * @param transfer whether the leader requested the campaign, which skips the pre-vote
     */
    static void startElection(RaftState state, RoleManager roles, boolean transfer) {
        roles.startTerm(state.terms.current() + 1);
        state.terms.voteFor(state.env.self());
        roles.become(new Candidate(state, roles, false, transfer, 0));
    }

    @Override
    public Role role() {
        return preVote ? Role.PRE_CANDIDATE : Role.CANDIDATE;
    }

    @Override
    public long deadlineNanos() {
        return Math.min(timer.deadlineNanos(), retryNanos);
    }

    @Override
    public void onEnter() {
        LogPosition last = state.disk.writableLast();
        if (preVote) {
            toVoters(new RequestPreVote(state.terms.current() + 1, last));
            tally.record(state.env.self(), true);
            conclude();
        } else {
            state.health.elections.voted(false);
            timer.extendBy(state.health.elections);
            // The request waits until term, vote and log are durable. Otherwise a restarted replica
            // could campaign again in this term with a shorter log and count a vote given to the
            // longer one. Its own vote also counts only once it is durable.
            toVoters(new RequestVote(state.terms.current(), last, transfer));
        }
    }

    @Override
    public void onDurable() {
        state.health.elections.persisted(state.terms.isDurable());
        if (!preVote && state.terms.isDurable()) {
            tally.record(state.env.self(), true);
            conclude();
        }
    }

    /** Repeats an early pre-vote, which a voter that has just restarted did not receive. */
    @Override
    public void onConnected(NodeId peer) {
        if (early && preVote) {
            scheduleRetry();
        }
    }

    @Override
    public void onTimeoutsChanged() {
        timer.restart();
    }

    @Override
    public void onDeadline() {
        roles.become(new Candidate(state, roles, true, false, Math.max(0, fastRetries - 1)));
    }

    /** Of two early pre-candidates, one withdraws. Otherwise both would win and split the vote. */
    @Override
    public void onPreVoteGranted(ReplicaId candidate, LogPosition last) {
        if (early && preVote && yieldsTo(candidate, last)) {
            roles.becomeFollower(state.terms.current());
        }
    }

    private boolean yieldsTo(ReplicaId rival, LogPosition last) {
        // The order of equal logs alternates, so that no host wins the ties of all groups.
        boolean lowerWins = last.index() % 2 == 0;
        return last.compareTo(state.disk.writableLast()) > 0
                || (rival.compareTo(state.env.self()) < 0) == lowerWins;
    }

    @Override
    public void onCorruption() {
        roles.becomeFollower(state.terms.current());
    }

    @Override
    public void onMessage(ReplicaId from, Message message) {
        switch (message) {
            case PreVoteReply reply -> onPreVoteReply(from, reply);
            case VoteReply reply -> {
                state.health.elections.voteArrived();
                if (!preVote) {
                    tally.record(from, reply.granted());
                    if (!reply.granted() && !tally.canWinWith(state.env::isReachable)) {
                        state.health.elections.electionLost();
                    }
                    conclude();
                }
            }
            case AppendEntries _,
                    Heartbeat _,
                    RequestSleep _,
                    InstallSnapshot _,
                    InstallPosition _ -> {
                roles.becomeFollower(state.terms.current());
                roles.current().onMessage(from, message);
            }
            case Resignation _ -> {
                boolean unusedNews =
                        state.knownLeader.resigns(from); // its appends may still arrive
            }
            case RequestReadIndex request ->
                    onRead(new Ticket(from, request.id()), request.byLease());
            default -> {}
        }
    }

    private void onPreVoteReply(ReplicaId from, PreVoteReply reply) {
        boolean ofThisRound =
                reply.granted()
                        ? reply.term() == state.terms.current() + 1
                        : reply.term() == state.terms.current();
        if (preVote && ofThisRound) {
            tally.record(from, reply.granted());
            conclude();
        }
    }

    private void conclude() {
        switch (tally.result()) {
            case WON -> {
                if (!preVote) {
                    state.health.elections.leaderElected();
                    roles.become(new Leader(state, roles));
                } else if (state.promises.isActive()) {
                    // a lease promise also forbids voting for oneself
                    roles.becomeFollower(state.terms.current());
                } else {
                    startElection(state, roles, false);
                }
            }
            case LOST -> {
                if (!scheduleRetry()) {
                    roles.becomeFollower(state.terms.current());
                }
            }
            case PENDING -> {
                // Only refusals cause a retry, so slow votes are never abandoned.
                if (tally.hasRefusal() && (preVote || !tally.canWinWith(state.env::isReachable))) {
                    scheduleRetry();
                }
            }
        }
    }

    /** Schedules the next round of an early campaign, and returns whether there will be one. */
    private boolean scheduleRetry() {
        if (retryNanos == Environment.NO_DEADLINE) {
            LeaderFailureHint hint = state.knownLeader.hint();
            retryNanos = preVote ? hint.drawRetryNanos() : hint.drawDeferredNanos();
        }
        return retryNanos != Environment.NO_DEADLINE;
    }

    private void toVoters(Message request) {
        for (ReplicaId replica : state.configurations.membership().replicas()) {
            if (!replica.equals(state.env.self())
                    && state.configurations.membership().isVoter(replica)) {
                if (preVote) {
                    state.outbox.send(replica, request);
                } else {
                    state.outbox.sendDurably(replica, request);
                }
            }
        }
    }
}
