package dev.lockstep.raft.core.role;

import dev.lockstep.raft.core.election.ElectionTimer;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.core.history.Abstention;
import dev.lockstep.raft.core.history.NonMemberAnnouncer;
import dev.lockstep.raft.core.replication.AppendHandler;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.InstallPosition;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.message.SleepReply;
import dev.lockstep.raft.message.StateVerdict;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.StateHash;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Follows the leader, passes its entries to {@link AppendHandler}, and campaigns when it falls
 * silent.
 */
public final class Follower extends RoleState {
    private final ElectionTimer timer;
    private final NonMemberAnnouncer announcer;
    private final AppendHandler appends;

    /** When to campaign early because the connection to the leader broke. */
    private long earlyCampaignNanos = Environment.NO_DEADLINE;

    /**
     * Whether this replica starts the group's first election, for which others may not be ready.
     */
    private boolean firstElection;

    /** Whether this replica is quiescent and expects no heartbeats. */
    private boolean quiescent;

    /** Until when a restoring replica lets others campaign. Set at its first chance. */
    private long yieldUntilNanos = Environment.NO_DEADLINE;

    Follower(RaftState state, RoleManager roles) {
        super(state, roles);
        timer = new ElectionTimer(state.env, state.disk);
        announcer =
                new NonMemberAnnouncer(
                        state.env,
                        state.bootstrap,
                        state.outbox,
                        state.knownLeader,
                        state.configurations);
        appends =
                new AppendHandler(
                        state.env,
                        state.terms,
                        state.outbox,
                        state.health,
                        state.log,
                        state.disk,
                        state.corrupt,
                        state.commits,
                        state.truncator,
                        state.snapshots,
                        roles);
    }

    @Override
    public Role role() {
        return Role.FOLLOWER;
    }

    @Override
    public void onEnter() {
        earlyCampaignNanos =
                state.knownLeader.hasHint()
                        ? state.knownLeader.hint().drawDeferredNanos()
                        : Environment.NO_DEADLINE;
        // A listed host may be serving another history. One election timeout bounds the wait.
        if (isSoleVoter() && !state.histories.awaitsResponses()) {
            timer.expedite(); // the sole voter has no other leader to wait for
        } else if (state.knownLeader.hasResigned()) {
            timer.restartSoon();
        }
    }

    // ---- appends ----

    @Override
    public void onMessage(ReplicaId from, Message message) {
        if (message instanceof AppendEntries append) {
            hear(from);
            state.health.readiness.leaderCommitted(append.commit(), state.log.lastIndex());
            state.health.fullDiskLag.committed(append.commit());
            heardLeader(from, append.commit());
            if (fetchesInsteadOfAppending(append.previous().index())) {
                state.snapshotFetcher().wantFirst(from, append.commit());
            } else {
                appends.onAppendEntries(from, append);
            }
        } else if (message instanceof Heartbeat heartbeat) {
            if (heartbeat.commit() == 0) { // the leader is probing, so an append follows
                heardLeader(from, Abstention.UNKNOWN);
            }
            onHeartbeat(from, heartbeat);
            if (awaitsFirstSnapshot()) {
                state.snapshotFetcher().wantFirst(from, 0);
            }
        } else {
            onRareMessage(from, message);
        }
    }

    private void onRareMessage(ReplicaId from, Message message) {
        switch (message) {
            case RequestSleep request -> onRequestSleep(from, request);
            case InstallSnapshot offer -> {
                hear(from);
                state.health.fullDiskLag.committed(offer.position().index());
                if (!appends.onInstallSnapshot(from, offer)) {
                    if (!state.bootstrap.requiresSnapshot()) {
                        state.snapshotFetcher().forgetFirstIndex();
                    }
                    state.snapshotFetcher().onOffer(from, offer);
                }
            }
            case InstallPosition offer -> {
                hear(from);
                if (!appends.onInstallPosition(from, offer.meta())
                        && state.env.self().isWitness()) {
                    state.snapshotTaker.store(offer.meta());
                }
            }
            case ReadIndexReply reply -> onReadIndexReply(reply);
            case TimeoutNow _ -> {
                // Learners and witnesses ignore the request.
                boolean mayLead =
                        state.configurations.membership().isVoter(state.env.self())
                                && !state.env.self().isWitness();
                if (mayLead && !state.corrupt.exist() && !state.health.differs()) {
                    Candidate.startElection(state, roles, true);
                }
            }
            case Resignation _ -> {
                if (state.knownLeader.resigns(from)) {
                    timer.restartSoon();
                }
            }
            case StateVerdict verdict when from.equals(state.knownLeader.replica()) ->
                    state.divergence().onVerdict(verdict);
            case RequestReadIndex request ->
                    super.onRead(new Ticket(from, request.id()), request.byLease());
            default -> {}
        }
    }

    /** Returns whether the replica needs a snapshot before it accepts entries. */
    private boolean awaitsFirstSnapshot() {
        boolean needsOne = state.bootstrap.requiresSnapshot() || joinsWithStore();
        return needsOne && state.log.base().index() == 0;
    }

    /**
     * Returns whether an append starts the download of the first snapshot. A joining replica
     * rejects one that leaves a gap, as any follower does: a leader that has compacted its log then
     * offers a snapshot, and chooses its source.
     */
    private boolean fetchesInsteadOfAppending(long previousIndex) {
        return awaitsFirstSnapshot() && (state.bootstrap.requiresSnapshot() || previousIndex == 0);
    }

    /** Its store, or those of the initial voters, may hold unreported data that no entry has. */
    private boolean joinsWithStore() {
        if (state.log.lastIndex() > 0 || state.env.durableState() == null) {
            return false;
        }
        Founding held = state.bootstrap.held();
        return held != null && !held.initial().contains(state.env.self());
    }

    private void heardLeader(ReplicaId leader, long commitIndex) {
        Abstention abstention = state.abstention();
        if (abstention != null) {
            abstention.heard(leader, state.terms.current(), commitIndex);
        }
    }

    private void hear(ReplicaId from) {
        if (!state.knownLeader.isHeard()) {
            state.health.readiness.contactResumed();
        }
        yieldUntilNanos = Environment.NO_DEADLINE;
        if (state.knownLeader.heard(from)) {
            state.health.elections.leaderElected();
            timer.restart();
            earlyCampaignNanos =
                    state.knownLeader.hasHint()
                            ? state.knownLeader.hint().drawCampaignNanos()
                            : Environment.NO_DEADLINE;
        }
    }

    @Override
    public void onDurable() {
        state.health.elections.persisted(state.terms.isDurable());
    }

    @Override
    public boolean awaitsDisk() {
        return state.health.elections.awaitsDisk();
    }

    @Override
    public void beforeDrain() {
        appends.acknowledge();
    }

    void installed(long index) {
        appends.installed(index, state.knownLeader.replica());
    }

    @Override
    public void acknowledgeAgain() {
        appends.acknowledgeAgain(state.knownLeader.replica());
    }

    // ---- heartbeats ----

    private void onHeartbeat(ReplicaId from, Heartbeat heartbeat) {
        if (isReverted(heartbeat.commit())) {
            return;
        }
        hear(from);
        if (!from.equals(state.knownLeader.replica())) {
            return; // a promise to a resigned leader would only delay the election
        }
        state.knownLeader.cutOff(heartbeat.cutOff());
        appends.commitTo(heartbeat.commit());
        // A promise would keep a witness from voting for the site to which its leader yields.
        boolean freed = heartbeat.cutOff() && state.env.self().isWitness();
        long promiseNanos = freed ? 0 : state.promises.give();
        state.outbox.send(from, heartbeatReply(heartbeat.round(), promiseNanos));
    }

    /**
     * Halts if the log has lost acknowledged entries. A heartbeat names only indexes that this
     * replica acknowledged as durable in this term, and those are never truncated within the term.
     */
    private boolean isReverted(long acknowledged) {
        boolean reverted =
                acknowledged > state.log.lastIndex()
                        && state.configurations.membership().contains(state.env.self());
        if (reverted) {
            roles.halt(
                    new Fault(
                            Fault.Code.LOG_REVERTED,
                            state.env.self()
                                    + " has acknowledged entries up to "
                                    + acknowledged
                                    + " in term "
                                    + state.terms.current()
                                    + ", but its log ends at "
                                    + state.log.last()
                                    + ": its directory was replaced by an older copy. "
                                    + "Acknowledged votes and entries are missing, so it must "
                                    + "not vote. Nothing was changed. Restart with the most "
                                    + "recent directory. If that is lost, start with an empty "
                                    + "one and replace the node through a membership change."));
        }
        return reverted;
    }

    // ---- campaigning ----

    @Override
    public long deadlineNanos() {
        if (quiescent) {
            return Environment.NO_DEADLINE;
        }
        long next = Math.min(timer.deadlineNanos(), announcer.deadlineNanos());
        if (state.hasRepair()) {
            next = Math.min(next, state.repair().deadlineNanos());
        }
        return Math.min(next, earlyCampaignNanos);
    }

    @Override
    public void onDeadline() {
        if (announcer.deadlineNanos() <= state.env.now()) {
            announcer.announce();
        }
        if (state.hasRepair() && state.repair().deadlineNanos() <= state.env.now()) {
            state.repair().requestCopies();
        }
        if (earlyCampaignNanos <= state.env.now()) {
            earlyCampaignNanos = Environment.NO_DEADLINE;
            if (!state.knownLeader.hint().isActive()) {
                earlyCampaignNanos = state.knownLeader.hint().drawCampaignNanos();
            } else if (!state.promises.isActive() && !state.corrupt.exist()) {
                state.knownLeader.hint().campaignedEarly();
                campaign();
                return;
            }
        }
        if (timer.deadlineNanos() > state.env.now()) {
            return;
        }
        if (state.promises.isActive()) {
            timer.postpone(state.promises.untilNanos());
            return;
        }
        timer.restart();
        campaign();
    }

    private void campaign() {
        if (state.histories.defersElection()) {
            return;
        }
        if (abstainsFrom(state.env.self(), state.log.last())) {
            forgetLeader();
            return;
        }
        if (state.corrupt.exist()) {
            forgetLeader(); // a silent leader cannot help with the repair
            return; // a leader could not replicate entries that it cannot read
        }
        if (yieldsToOthers()) {
            timer.postpone(state.env.now() + state.env.heartbeatNanos()); // the restore may end
            forgetLeader();
            return;
        }
        if (state.configurations.mayCampaign(state.env.self(), state.commits.committed())) {
            roles.become(
                    firstElection
                            ? Candidate.first(state, roles)
                            : Candidate.forPreVote(state, roles));
        } else {
            forgetLeader();
            if (announcer.isMember()) {
                announcer.announce(); // an unserved learner may have been removed
            }
        }
    }

    @Override
    public void onPreVoteGranted(ReplicaId candidate, LogPosition last) {
        if (earlyCampaignNanos != Environment.NO_DEADLINE) {
            earlyCampaignNanos = state.knownLeader.hint().drawDeferredNanos();
        }
    }

    @Override
    public void onVoteGranted() {
        earlyCampaignNanos = Environment.NO_DEADLINE; // after a split vote, the candidates retry
        state.health.elections.voted(state.terms.isDurable());
        timer.restart();
        timer.extendBy(state.health.elections);
    }

    private boolean isSoleVoter() {
        Membership membership = state.configurations.membership();
        return !membership.isJoint() && membership.voters().equals(List.of(state.env.self()));
    }

    /** A replica that cannot campaign must still stop sending requests to a dead leader. */
    private void forgetLeader() {
        if (!state.knownLeader.isHeard()) {
            state.knownLeader.forget();
        }
    }

    @Override
    public void onTimeoutsChanged() {
        timer.restart();
    }

    // ---- reads ----

    @Override
    public void onRead(Ticket ticket, boolean byLease) {
        ReplicaId leader = state.knownLeader.replica();
        if (leader == null) {
            super.onRead(ticket, byLease);
        } else {
            state.outbox.send(
                    leader, new RequestReadIndex(state.terms.current(), ticket.id(), byLease));
        }
    }

    private void onReadIndexReply(ReadIndexReply reply) {
        if (!reply.granted()) {
            state.outbox.add(new Effect.ReadRefused(reply.id()));
            return;
        }
        state.health.fullDiskLag.committed(reply.index());
        // The read index is committed; adopting it avoids waiting for the next heartbeat.
        appends.onReadIndex(reply.index());
        state.outbox.add(new Effect.ReadReady(reply.id(), reply.index()));
    }

    // ---- extension: earlier and later elections ----

    @Override
    void expediteElection() {
        timer.expedite();
        firstElection = true;
    }

    @Override
    public void onHostsResponded() {
        if (isSoleVoter()) {
            timer.expedite();
        }
    }

    /**
     * Returns whether to leave the election to voters that can serve. The wait outlasts their
     * timers, and then ends, because no other voter may be able to win.
     */
    private boolean yieldsToOthers() {
        if (!(state.health.readiness.isRestoring() || state.health.differs())
                || state.configurations.membership().voters().size() <= 1) {
            return false;
        }
        long untilNanos = state.env.now() + timer.longestNanos() + state.env.heartbeatNanos();
        yieldUntilNanos = Math.min(yieldUntilNanos, untilNanos);
        return state.env.now() < yieldUntilNanos;
    }

    @Override
    public void onDisconnected(NodeId peer) {
        if (state.knownLeader.hint().disconnected(peer)) {
            earlyCampaignNanos = state.knownLeader.hint().drawCampaignNanos();
        }
    }

    @Override
    public void onNotListening(NodeId peer) {
        if (state.knownLeader.hint().notListening(peer)) {
            earlyCampaignNanos = state.knownLeader.hint().drawCampaignNanos();
        }
    }

    @Override
    public void onConnected(NodeId peer) {
        announcer.expedite();
    }

    /** Waits for heartbeats that may be behind the data now arriving. Gives no lease promise. */
    @Override
    public void onSlowLink(Event.SlowLink link) {
        ReplicaId leader = state.knownLeader.replica();
        if (leader != null
                && leader.node().equals(link.peer())
                && link.inboundNanos() >= state.env.electionTimeoutNanos() / 2) {
            state.knownLeader.assumeHeard();
            timer.postpone(state.env.now() + state.env.electionTimeoutNanos() / 2);
        }
    }

    @Override
    public void onProcessPause() {
        timer.restartSoon();
    }

    // ---- extension: quiescence ----

    /** Quiesces if this replica is idle and has persisted and applied the leader's whole log. */
    private void onRequestSleep(ReplicaId from, RequestSleep request) {
        if (isReverted(request.last().index())) {
            return;
        }
        hear(from);
        quiescent = from.equals(state.knownLeader.replica()) && canQuiesce(request.last());
        if (quiescent) {
            if (state.knownLeader.hasHint()) {
                state.knownLeader.hint().cancel(); // silence is now expected
            }
        }
        state.outbox.send(
                from, new SleepReply(state.terms.current(), request.attempt(), quiescent));
    }

    private boolean canQuiesce(LogPosition last) {
        return state.log.last().equals(last)
                && state.commits.applied() == last.index()
                && state.disk.durableIndex() == last.index()
                && state.terms.isDurable()
                && state.health.isIdle()
                && snapshotsAreIdle()
                && !state.knownLeader.isCutOff()
                && !state.corrupt.exist()
                && appends.hasAcknowledged()
                && announcer.isMember();
    }

    @Override
    public boolean isQuiescent() {
        return quiescent;
    }

    /**
     * Wakes and notifies the leader, which may be quiescent. If the leader is down, the election
     * timer expires as usual.
     */
    @Override
    public void onActivity(@Nullable ReplicaId by, boolean byClient) {
        ReplicaId leader = state.knownLeader.replica();
        if (quiescent && leader != null) {
            quiescent = false;
            state.knownLeader.assumeHeard();
            timer.restart();
            if (!leader.equals(by)) {
                state.outbox.send(leader, new SleepReply(state.terms.current(), 0, false));
            }
        }
    }

    /**
     * Wakes if the leader's host is suspected. The timer is random, and the pre-vote is refused by
     * replicas that hear the leader or do not suspect its host.
     */
    @Override
    public void onSuspected(NodeId host) {
        ReplicaId leader = state.knownLeader.replica();
        if (quiescent && leader != null && leader.node().equals(host)) {
            quiescent = false;
            state.knownLeader.cutOff(true);
            timer.restartSoon();
        }
    }

    // ---- extension: state comparison ----

    @Override
    public void onStateHash(StateHash hash) {
        ReplicaId leader = state.knownLeader.replica();
        if (leader != null) {
            state.outbox.send(leader, report(hash));
        }
    }
}
