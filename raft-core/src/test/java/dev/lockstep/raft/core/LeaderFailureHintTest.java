package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.ELECTION_NANOS;
import static dev.lockstep.raft.core.CoreProbe.HEARTBEAT_NANOS;
import static dev.lockstep.raft.core.CoreProbe.OPTIONS;
import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.Refusal;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.PreVoteReply;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.message.SleepReply;
import dev.lockstep.raft.message.VoteReply;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.Role;
import org.junit.jupiter.api.Test;

/** Early elections after a broken connection or a resignation. */
class LeaderFailureHintTest {
    private static CoreProbe following() {
        CoreProbe probe = CoreProbe.follower(3, 4);
        probe.receive(2, new Heartbeat(4, 0, 0));
        probe.sent();
        return probe;
    }

    private static void lose(CoreProbe probe, int server) {
        probe.event(new Event.Disconnected(id(server).node()));
    }

    private static boolean grants(CoreProbe probe) {
        probe.receive(3, new RequestPreVote(5, at(4, 9)));
        boolean granted = probe.sentTo(3, PreVoteReply.class).get(0).granted();
        probe.sent();
        return granted;
    }

    @Test
    void brokenConnectionToTheLeaderShortensTheElectionTimeout() {
        CoreProbe probe = following();
        lose(probe, 2);
        probe.passTime(HEARTBEAT_NANOS - 1);
        assertThat(probe.core.role()).as("redialling").isEqualTo(Role.FOLLOWER);
        probe.passTime(HEARTBEAT_NANOS + 1);
        assertThat(probe.core.role()).isEqualTo(Role.PRE_CANDIDATE);
        assertThat(probe.sent(RequestPreVote.class)).hasSize(2);
    }

    @Test
    void voterGrantsAPreVoteAfterItsOwnHintOrAnElectionTimeout() {
        CoreProbe voter = following();
        assertThat(grants(voter)).isFalse();
        lose(voter, 2);
        assertThat(grants(voter)).as("redialling").isFalse();
        voter.passTime(HEARTBEAT_NANOS);
        assertThat(grants(voter)).isTrue();
        CoreProbe other = following();
        other.passTime(ELECTION_NANOS);
        assertThat(grants(other)).isTrue();
    }

    @Test
    void restoredConnectionCausesNoElection() {
        CoreProbe probe = following();
        lose(probe, 2);
        probe.passTime(HEARTBEAT_NANOS / 2);
        probe.event(new Event.Connected(id(2).node()));
        probe.passTime(2 * HEARTBEAT_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(grants(probe)).isFalse();
    }

    @Test
    void continuingHeartbeatsCancelTheHint() {
        CoreProbe probe = following();
        lose(probe, 2);
        for (int i = 0; i < 6; i++) {
            probe.receive(2, new Heartbeat(4, 0, 0));
            probe.passTime(HEARTBEAT_NANOS * 3 / 2);
            assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        }
        probe.passTime(ELECTION_NANOS / 2);
        assertThat(grants(probe)).isFalse();
    }

    @Test
    void messageThatArrivesAfterTheBreakOnlyDelaysTheCampaign() {
        CoreProbe probe = following();
        lose(probe, 2);
        probe.receive(2, new Heartbeat(4, 0, 0));
        probe.passTime(2 * HEARTBEAT_NANOS - 1);
        assertThat(grants(probe)).isFalse();
        probe.passTime(HEARTBEAT_NANOS / 2);
        assertThat(probe.core.role()).isEqualTo(Role.PRE_CANDIDATE);
    }

    @Test
    void closedPortActivatesOnlyAHintAboutThatHost() {
        CoreProbe probe = following();
        probe.event(new Event.NotListening(id(2).node()));
        lose(probe, 2);
        probe.event(new Event.NotListening(id(3).node()));
        assertThat(grants(probe)).isFalse();
        probe.event(new Event.NotListening(id(2).node()));
        assertThat(grants(probe)).isTrue();
    }

    private static CoreProbe campaigningEarly() {
        CoreProbe probe = following();
        lose(probe, 2);
        probe.event(new Event.NotListening(id(2).node()));
        probe.passTime(HEARTBEAT_NANOS / 2);
        assertThat(probe.sent(RequestPreVote.class)).hasSize(2);
        return probe;
    }

    @Test
    void refusedPreVoteIsRetriedWithBackoffForOneElectionTimeout() {
        CoreProbe probe = campaigningEarly();
        int retries = 0;
        for (long end = probe.now() + ELECTION_NANOS; probe.now() < end; retries++) {
            probe.receive(3, new PreVoteReply(4, false, id(2).node(), true));
            probe.passTime(probe.core.deadlineNanos() - probe.now());
        }
        assertThat(retries).isBetween(5, 9);
        probe.receive(3, new PreVoteReply(4, false, id(2).node(), true));
        assertThat(probe.core.deadlineNanos() - probe.now()).isGreaterThanOrEqualTo(ELECTION_NANOS);
        assertThat(probe.core.term()).isEqualTo(4);
    }

    @Test
    void splitVoteIsRetriedEarlyButASlowVoteIsNot() {
        CoreProbe probe = campaigningEarly();
        probe.receive(3, new PreVoteReply(5, true));
        probe.syncAll();
        assertThat(probe.core.deadlineNanos() - probe.now()).isGreaterThanOrEqualTo(ELECTION_NANOS);
        probe.receive(3, new VoteReply(5, false));
        probe.passTime(2 * HEARTBEAT_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.PRE_CANDIDATE);
    }

    @Test
    void preCandidateWithdrawsForALongerLogAndReturnsIfNoLeaderEmerges() {
        CoreProbe probe = campaigningEarly();
        assertThat(grants(probe)).isTrue();
        probe.receive(3, new PreVoteReply(5, true));
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        probe.passTime(2 * HEARTBEAT_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.PRE_CANDIDATE);
    }

    @Test
    void failureOfTheNextLeaderIsNotRateLimited() {
        CoreProbe probe = campaigningEarly();
        probe.receive(3, new Heartbeat(5, 0, 0));
        lose(probe, 3);
        probe.passTime(2 * HEARTBEAT_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.PRE_CANDIDATE);
    }

    @Test
    void brokenConnectionToANonLeaderIsNotAHint() {
        CoreProbe probe = following();
        lose(probe, 3);
        probe.passTime(2 * HEARTBEAT_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(grants(probe)).isFalse();
    }

    @Test
    void hintAppliesToOneTermOnly() {
        CoreProbe voter = following();
        lose(voter, 2);
        voter.receive(3, new Heartbeat(5, 0, 0));
        voter.syncAll();
        voter.sent();
        voter.passTime(HEARTBEAT_NANOS);
        voter.receive(2, new RequestPreVote(6, at(5, 9)));
        assertThat(voter.sentTo(2, PreVoteReply.class))
                .containsExactly(new PreVoteReply(5, false, id(3).node(), true));
    }

    @Test
    void refusedReplicaActsOnAHintAtMostOnceInTwoElectionTimeouts() {
        CoreProbe probe = following();
        lose(probe, 2);
        probe.passTime(2 * HEARTBEAT_NANOS);
        probe.receive(2, new PreVoteReply(4, false));
        probe.receive(3, new PreVoteReply(4, false, id(2).node(), true));
        probe.receive(2, new Heartbeat(4, 0, 0));
        lose(probe, 2);
        probe.passTime(3 * HEARTBEAT_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void replicaWithALeasePromiseIgnoresHints() {
        CoreProbe probe =
                CoreProbe.follower(
                        OPTIONS.with().leaseReads(true).build(), 3, new HardState(4, null));
        probe.receive(2, new Heartbeat(4, 0, 0));
        probe.syncAll();
        probe.receive(2, new Heartbeat(4, 0, 1));
        lose(probe, 2);
        probe.event(new Event.NotListening(id(2).node()));
        probe.passTime(3 * HEARTBEAT_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(grants(probe)).isFalse();
    }

    // ---- leaders that resign ----

    @Test
    void leaderThatReachesNoQuorumResigns() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.syncAll();
        leader.passTime(ELECTION_NANOS);
        assertThat(leader.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(leader.core.term()).isEqualTo(5);
        assertThat(leader.sent(Resignation.class)).containsOnly(new Resignation(5)).hasSize(2);
    }

    @Test
    void resignationEndsLeaderStickinessAndCausesAnEarlyCampaign() {
        CoreProbe probe = following();
        probe.receive(3, new Resignation(4));
        assertThat(grants(probe)).as("3 never led").isFalse();
        probe.receive(2, new Resignation(3));
        assertThat(grants(probe)).as("of an earlier term").isFalse();
        probe.receive(2, new Resignation(4));
        assertThat(grants(probe)).isTrue();
        probe.passTime(ELECTION_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.PRE_CANDIDATE);
    }

    @Test
    void cutOffLeaderNotifiesItsFollowersWhichEndLeaderStickiness() {
        CoreProbe leader = CoreProbe.settledLeader(5, 5);
        leader.syncAll();
        leader.sent();
        leader.passTime(ELECTION_NANOS / 2 - 1);
        leader.receive(2, new HeartbeatReply(5, 0));
        assertThat(leader.sent(Heartbeat.class)).noneMatch(Heartbeat::cutOff).isNotEmpty();
        leader.passTime(HEARTBEAT_NANOS);
        assertThat(leader.sent(Heartbeat.class)).allMatch(Heartbeat::cutOff).isNotEmpty();
        CoreProbe follower = following();
        follower.receive(2, new Heartbeat(4, 0, 0, true));
        assertThat(grants(follower)).isTrue();
        follower.receive(2, new Heartbeat(4, 0, 0, false));
        assertThat(grants(follower)).isFalse();
    }

    @Test
    void leaderThatIsClosedResigns() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.event(new Event.Resign());
        assertThat(leader.sent(Resignation.class)).hasSize(2);
        assertThat(leader.core.role()).isEqualTo(Role.FOLLOWER);
        CoreProbe follower = following();
        follower.event(new Event.Resign());
        assertThat(follower.sent()).isEmpty();
    }

    @Test
    void transferToADisconnectedTargetIsRefusedOrAborted() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.propose(1);
        leader.event(new Event.Transfer(1, id(3).node()));
        leader.event(new Event.Disconnected(id(3).node()));
        assertThat(leader.effects(Effect.TransferAborted.class)).hasSize(1);
        leader.event(new Event.Transfer(2, id(3).node()));
        assertThat(leader.effects(Effect.TransferAborted.class)).hasSize(1);
        leader.event(new Event.Connected(id(3).node()));
        leader.event(new Event.Transfer(3, id(3).node()));
        assertThat(leader.effects(Effect.TransferAborted.class)).isEmpty();
    }

    @Test
    void campaignsAfterAResignationAreStaggered() {
        CoreProbe probe = following();
        probe.receive(2, new Resignation(4));
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(probe.core.deadlineNanos() - probe.now()).isBetween(1L, ELECTION_NANOS);
    }

    @Test
    void proposalAfterAResignationWaitsForTheNextLeader() {
        CoreProbe probe = following();
        probe.effects();
        probe.receive(2, new Resignation(4));
        assertThat(probe.core.leader()).isNull();
        assertThat(probe.effects(Effect.RoleChanged.class))
                .containsExactly(new Effect.RoleChanged(Role.FOLLOWER, 4, null));
        assertThat(probe.propose(1)).isEqualTo(Refusal.NO_LEADER);
        probe.read(2);
        assertThat(probe.effects(Effect.ReadRefused.class)).hasSize(1);
    }

    /** Delivers an append that was overtaken by its leader's resignation. */
    private static void appendLate(CoreProbe probe) {
        probe.append(2, 4, at(0, 0), CoreProbe.log(4), 0);
        probe.syncAll();
        assertThat(probe.sentTo(2, AppendAccepted.class)).contains(new AppendAccepted(4, 1));
        assertThat(probe.core.leader()).isNull();
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(probe.core.deadlineNanos() - probe.now()).isBetween(1L, ELECTION_NANOS);
        assertThat(grants(probe)).isTrue();
    }

    @Test
    void entriesOvertakenByAResignationAreAcceptedWithoutRestoringTheLeader() {
        CoreProbe probe = following();
        probe.receive(2, new Resignation(4));
        appendLate(probe);
        CoreProbe asking = following();
        asking.receive(2, new Resignation(4));
        asking.passTime(ELECTION_NANOS);
        assertThat(asking.core.role()).isEqualTo(Role.PRE_CANDIDATE);
        appendLate(asking);
    }

    @Test
    void resignationCountsEvenAsTheFirstMessageOfALeader() {
        CoreProbe probe = CoreProbe.follower(3, 3);
        probe.receive(2, new Resignation(4));
        probe.syncAll();
        appendLate(probe);
        CoreProbe asking = CoreProbe.follower(3, 4);
        asking.passTime(2 * ELECTION_NANOS);
        assertThat(asking.core.role()).isEqualTo(Role.PRE_CANDIDATE);
        asking.receive(2, new Resignation(4));
        appendLate(asking);
    }

    @Test
    void followerNeitherPromisesALeaseNorQuiescesForAResignedLeader() {
        CoreProbe probe =
                CoreProbe.follower(
                        OPTIONS.with().leaseReads(true).build(), 3, new HardState(4, null));
        probe.receive(2, new Heartbeat(4, 0, 0));
        probe.syncAll();
        probe.passTime(ELECTION_NANOS / 2);
        probe.receive(2, new Resignation(4));
        probe.sent();
        probe.receive(2, new Heartbeat(4, 0, 1));
        assertThat(grants(probe)).isTrue();
        probe.receive(2, new RequestSleep(4, at(0, 0), 1));
        assertThat(probe.sentTo(2, SleepReply.class)).containsExactly(new SleepReply(4, 1, false));
        assertThat(probe.core.isQuiescent()).isFalse();
    }

    @Test
    void resignedLeaderIsFollowedAgainInTheNextTerm() {
        CoreProbe probe = following();
        probe.receive(2, new Resignation(4));
        probe.receive(2, new Heartbeat(5, 0, 0));
        assertThat(probe.core.leader()).isEqualTo(id(2));
        assertThat(probe.core.deadlineNanos() - probe.now()).isGreaterThan(ELECTION_NANOS);
    }

    @Test
    void hintStartsAPreVoteAtItsDeadline() {
        CoreProbe probe = following();
        lose(probe, 2);
        probe.passTime(probe.core.deadlineNanos() - probe.now());
        assertThat(probe.core.role()).isEqualTo(Role.PRE_CANDIDATE);
    }
}
