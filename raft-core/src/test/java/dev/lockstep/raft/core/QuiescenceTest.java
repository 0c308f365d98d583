package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.ELECTION_NANOS;
import static dev.lockstep.raft.core.CoreProbe.HEARTBEAT_NANOS;
import static dev.lockstep.raft.core.CoreProbe.OPTIONS;
import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.LogRoom;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.PreVoteReply;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.message.SleepReply;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The conditions under which leaders and followers quiesce and wake. */
class QuiescenceTest {
    private static final long IDLE_NANOS = OPTIONS.sleepAfter().toNanos();
    private static final RaftOptions LEASES = OPTIONS.with().leaseReads(true).build();

    // ---- the leader ----

    /** Advances time. The given followers respond to heartbeats but not to quiescence requests. */
    private static void runHeartbeats(CoreProbe leader, long nanos, int... others) {
        for (long passed = 0; passed < nanos; passed += HEARTBEAT_NANOS) {
            leader.passTime(HEARTBEAT_NANOS);
            leader.syncAll();
            for (int other : others) {
                for (Heartbeat heartbeat : leader.sentTo(other, Heartbeat.class)) {
                    leader.receive(
                            other, new HeartbeatReply(leader.core.term(), heartbeat.round()));
                }
            }
        }
    }

    /** Returns a leader of three in term 5 with one entry, which has just requested quiescence. */
    private static CoreProbe requestingLeader(RaftOptions options) {
        return requestingLeader(options, 0);
    }

    /** The same, for a leader that served reads for that many heartbeats after its election. */
    private static CoreProbe requestingLeader(RaftOptions options, int busyHeartbeats) {
        CoreProbe leader = CoreProbe.settledLeader(options, 3, 5);
        for (int i = 0; i < busyHeartbeats; i++) {
            leader.read(i);
            runHeartbeats(leader, HEARTBEAT_NANOS, 2, 3);
        }
        leader.read(99);
        runHeartbeats(leader, IDLE_NANOS - HEARTBEAT_NANOS, 2, 3);
        assertThat(leader.sent(RequestSleep.class)).isEmpty();
        while (leader.sentTo(2, RequestSleep.class).isEmpty()) {
            assertThat(leader.now()).isLessThan(3 * IDLE_NANOS);
            runHeartbeats(leader, HEARTBEAT_NANOS, 2, 3);
        }
        return leader;
    }

    private static long attempt(CoreProbe leader) {
        return leader.sentTo(3, RequestSleep.class).get(0).attempt();
    }

    private static CoreProbe quiescentLeader(RaftOptions options) {
        CoreProbe leader = requestingLeader(options);
        long attempt = attempt(leader);
        leader.receive(2, new SleepReply(5, attempt, true));
        assertThat(leader.core.isQuiescent()).isFalse();
        leader.receive(3, new SleepReply(5, attempt, true));
        assertThat(leader.core.isQuiescent()).isTrue();
        leader.sent();
        leader.effects();
        return leader;
    }

    private static CoreProbe quiescentLeader() {
        return quiescentLeader(OPTIONS);
    }

    @Test
    void idleLeaderRequestsQuiescenceInsteadOfAHeartbeatAndQuiescesOnceAllAgree() {
        CoreProbe leader = requestingLeader(OPTIONS);
        assertThat(leader.sentTo(3, RequestSleep.class))
                .containsExactly(new RequestSleep(5, at(5, 1), 1));
        assertThat(leader.sent(Heartbeat.class)).isEmpty();
        CoreProbe quiescentLeader = quiescentLeader();
        assertThat(quiescentLeader.core.deadlineNanos()).isEqualTo(RaftCore.NO_DEADLINE);
        quiescentLeader.passTime(1_000 * ELECTION_NANOS);
        assertThat(quiescentLeader.sent()).isEmpty();
        assertThat(quiescentLeader.effects()).as("not even a probe of the disk").isEmpty();
        assertThat(quiescentLeader.core.role()).isEqualTo(Role.LEADER);
    }

    @Test
    void leaderNeverQuiescesWhenQuiescenceIsDisabled() {
        RaftOptions never = OPTIONS.with().sleepAfter(Duration.ZERO).build();
        CoreProbe leader = CoreProbe.settledLeader(never, 3, 5);
        runHeartbeats(leader, 4 * IDLE_NANOS, 2, 3);
        assertThat(leader.sent(RequestSleep.class)).isEmpty();
    }

    @Test
    void idleTimeBelowTwoElectionTimeoutsIsRejected() {
        assertThatThrownBy(() -> OPTIONS.with().sleepAfter(Duration.ofMillis(1999)).build())
                .hasMessageContaining("sleepAfter")
                .hasMessageContaining("twice electionTimeout");
    }

    @Test
    void singleVoterQuiescesWithoutARequest() {
        CoreProbe leader = CoreProbe.settledLeader(1, 5);
        for (int i = 0; i < 60 && !leader.core.isQuiescent(); i++) {
            runHeartbeats(leader, HEARTBEAT_NANOS);
        }
        assertThat(leader.core.isQuiescent()).isTrue();
        leader.propose(1);
        assertThat(leader.core.isQuiescent()).isFalse();
    }

    @Test
    void leaderDoesNotQuiesceWhileAMemberLags() {
        CoreProbe leader = CoreProbe.leader(3, 5);
        leader.receive(2, new AppendAccepted(5, 1));
        runHeartbeats(leader, 2 * IDLE_NANOS, 2, 3);
        assertThat(leader.sent(RequestSleep.class)).isEmpty();
        leader.receive(3, new AppendAccepted(5, 1));
        runHeartbeats(leader, IDLE_NANOS, 2, 3);
        assertThat(leader.sent(RequestSleep.class)).isNotEmpty();
    }

    @Test
    void leaderDoesNotQuiesceWhileAMemberIsSilent() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        runHeartbeats(leader, 2 * IDLE_NANOS, 2);
        assertThat(leader.sent(RequestSleep.class)).isEmpty();
        assertThat(leader.core.role()).isEqualTo(Role.LEADER);
    }

    @Test
    void leaderDoesNotQuiesceWithAnUnappliedEntry() {
        CoreProbe leader = CoreProbe.leader(3, 5);
        leader.machineIsStuck = true;
        leader.receive(2, new AppendAccepted(5, 1));
        leader.receive(3, new AppendAccepted(5, 1));
        runHeartbeats(leader, IDLE_NANOS + ELECTION_NANOS, 2, 3);
        assertThat(leader.sent(RequestSleep.class)).isEmpty();
    }

    @Test
    void leaderDoesNotQuiesceWhileALearnerJoins() {
        Membership joining =
                new Membership(List.of(id(1), id(2)), List.of(), List.of(id(3)), List.of(id(3)));
        CoreProbe leader = CoreProbe.leader(joining, 5);
        leader.receive(2, new AppendAccepted(5, 1));
        runHeartbeats(leader, 2 * IDLE_NANOS, 2);
        assertThat(leader.sent(RequestSleep.class)).isEmpty();
    }

    @Test
    void leaderDoesNotQuiesceWhileAHigherPriorityFollowerIsStuck() {
        CoreProbe leader =
                CoreProbe.settledLeader(OPTIONS.with().electionPriority(90).build(), 3, 5);
        for (int i = 0; i < 100; i++) {
            leader.passTime(HEARTBEAT_NANOS);
            leader.syncAll();
            leader.receive(2, new HeartbeatReply(5, 0, 0, 9_000, 100));
            leader.receive(3, new HeartbeatReply(5, 0, 0, 0, 90));
        }
        assertThat(leader.core.role()).isEqualTo(Role.LEADER);
        assertThat(leader.sent(RequestSleep.class)).isEmpty();
    }

    @Test
    void responseToAnAbandonedRequestIsIgnored() {
        CoreProbe leader = requestingLeader(OPTIONS);
        long attempt = attempt(leader);
        leader.receive(2, new SleepReply(5, attempt, true));
        leader.read(1);
        leader.receive(3, new SleepReply(5, attempt, true));
        leader.receive(2, new SleepReply(5, attempt, true));
        assertThat(leader.core.isQuiescent()).isFalse();
    }

    @Test
    void requestTimesOutAndHeartbeatsWakeTheFollowersThatAgreed() {
        CoreProbe leader = requestingLeader(OPTIONS);
        leader.receive(2, new SleepReply(5, attempt(leader), true));
        leader.passTime(ELECTION_NANOS / 2 - HEARTBEAT_NANOS);
        assertThat(leader.sent()).isEmpty();
        leader.passTime(HEARTBEAT_NANOS);
        assertThat(leader.sent(Heartbeat.class)).hasSize(2);
        runHeartbeats(leader, ELECTION_NANOS - HEARTBEAT_NANOS, 2, 3);
        assertThat(leader.sent(RequestSleep.class)).as("not before an election timeout").isEmpty();
        runHeartbeats(leader, 2 * HEARTBEAT_NANOS, 2, 3);
        assertThat(leader.sent(RequestSleep.class)).isNotEmpty();
    }

    /** Tries every phase of the idle disk's probe interval. */
    @Test
    void agreementFromBeforeAHeartbeatDoesNotCount() {
        for (int heartbeats = 0; heartbeats < 20; heartbeats++) {
            CoreProbe leader = requestingLeader(OPTIONS, heartbeats);
            long attempt = attempt(leader);
            leader.receive(2, new SleepReply(5, attempt, true));
            while (leader.sent(Heartbeat.class).isEmpty()) {
                leader.passTime(HEARTBEAT_NANOS);
                leader.syncAll();
            }
            leader.receive(3, new SleepReply(5, attempt, true));
            assertThat(leader.core.isQuiescent()).as("2 was woken, after %s", heartbeats).isFalse();
        }
    }

    @Test
    void refusalEndsTheRequestAtOnce() {
        CoreProbe leader = requestingLeader(OPTIONS);
        leader.receive(2, new SleepReply(5, attempt(leader), false));
        leader.passTime(HEARTBEAT_NANOS);
        assertThat(leader.sent(Heartbeat.class)).hasSize(2);
    }

    private static void assertWakesLeader(Event event) {
        CoreProbe leader = quiescentLeader();
        leader.passTime(100 * ELECTION_NANOS);
        leader.event(event);
        assertThat(leader.core.isQuiescent()).isFalse();
        assertThat(leader.core.role()).isEqualTo(Role.LEADER);
        assertThat(leader.sentTo(2, Heartbeat.class)).isNotEmpty();
        assertThat(leader.sentTo(3, Heartbeat.class)).isNotEmpty();
        leader.passTime(ELECTION_NANOS - 1);
        assertThat(leader.core.role())
                .as("quiescent time does not count as silence")
                .isEqualTo(Role.LEADER);
        leader.passTime(ELECTION_NANOS);
        assertThat(leader.core.role()).as("check-quorum resumes").isEqualTo(Role.FOLLOWER);
    }

    @Test
    void activityWakesTheLeaderWhichSendsHeartbeatsAtOnce() {
        assertWakesLeader(new Event.Read(7));
        assertWakesLeader(new Event.Received(id(2), new RequestPreVote(6, at(5, 1))));
        assertWakesLeader(new Event.Received(id(2), new SleepReply(5, 0, false)));
        assertWakesLeader(new Event.Received(id(9), new RequestPreVote(6, at(5, 1))));
        assertWakesLeader(new Event.SpaceChanged(LogRoom.DISK_FULL));
    }

    /**
     * Returns a leader that is quiescent with server 2, while the host of server 3 is disconnected.
     */
    private static CoreProbe quiescentWithoutServer3() {
        CoreProbe leader = CoreProbe.settledLeader(OPTIONS, 3, 5);
        leader.event(new Event.Disconnected(id(3).node()));
        runHeartbeats(leader, IDLE_NANOS, 2);
        leader.sent(RequestSleep.class);
        while (!leader.core.isQuiescent()) {
            assertThat(leader.now()).isLessThan(3 * IDLE_NANOS);
            runHeartbeats(leader, HEARTBEAT_NANOS, 2);
            for (RequestSleep request : leader.sentTo(2, RequestSleep.class)) {
                leader.receive(2, new SleepReply(5, request.attempt(), true));
            }
        }
        leader.sent();
        return leader;
    }

    @Test
    void disconnectedHostDoesNotPreventQuiescenceAndWakesTheLeaderOnReconnection() {
        CoreProbe leader = quiescentWithoutServer3();
        assertThat(leader.core.isQuiescentWithout(id(3).node())).isTrue();
        assertThat(leader.core.isQuiescentWithout(id(2).node())).isFalse();
        leader.event(new Event.Connected(id(2).node()));
        assertThat(leader.core.isQuiescent()).isTrue();
        leader.event(new Event.Connected(id(3).node()));
        assertThat(leader.core.isQuiescent()).isFalse();
        assertThat(leader.sentTo(3, Heartbeat.class)).isNotEmpty();
    }

    @Test
    void disconnectedFollowerThatLagsIsNotAskedToQuiesce() {
        CoreProbe leader = CoreProbe.leader(3, 5);
        leader.receive(2, new AppendAccepted(5, 1));
        leader.event(new Event.Disconnected(id(3).node()));
        runHeartbeats(leader, 2 * IDLE_NANOS, 2);
        assertThat(leader.sentTo(2, RequestSleep.class)).isNotEmpty();
        assertThat(leader.sentTo(3, RequestSleep.class)).isEmpty();
    }

    /** Otherwise it would consider itself the leader until the next request. */
    @Test
    void leaderThatIsCutOffWhileQuiescentWakesAndResigns() {
        CoreProbe leader = quiescentLeader();
        leader.event(new Event.Disconnected(id(2).node()));
        assertThat(leader.core.isQuiescent()).as("a quorum remains").isTrue();
        assertThat(leader.core.reachesQuorum(id(2).node()::equals)).isTrue();
        assertThat(leader.core.reachesQuorum(host -> false)).isFalse();
        leader.event(new Event.Disconnected(id(3).node()));
        assertThat(leader.core.isQuiescent()).isFalse();
        runHeartbeats(leader, ELECTION_NANOS + HEARTBEAT_NANOS);
        assertThat(leader.core.role()).isNotEqualTo(Role.LEADER);
    }

    @Test
    void replicaThatCannotReachAQuorumDoesNotQuiesce() {
        CoreProbe leader = CoreProbe.settledLeader(OPTIONS, 3, 5);
        leader.event(new Event.Disconnected(id(2).node()));
        leader.event(new Event.Disconnected(id(3).node()));
        runHeartbeats(leader, 2 * IDLE_NANOS);
        assertThat(leader.core.isQuiescent()).isFalse();
        assertThat(leader.core.role()).isNotEqualTo(Role.LEADER);
    }

    /** Tries many moments, some of which are just before the request to quiesce. */
    @Test
    void leaderCutOffJustBeforeQuiescenceStaysActiveAndResigns() {
        for (int heartbeats = 0; heartbeats < 2 * ELECTION_NANOS / HEARTBEAT_NANOS; heartbeats++) {
            CoreProbe leader = CoreProbe.settledLeader(OPTIONS, 3, 5);
            leader.syncAll();
            runHeartbeats(leader, heartbeats * HEARTBEAT_NANOS, 2, 3);
            leader.event(new Event.Disconnected(id(2).node()));
            leader.event(new Event.Disconnected(id(3).node()));
            runHeartbeats(leader, 2 * ELECTION_NANOS);
            assertThat(leader.core.isQuiescent()).as("after %d heartbeats", heartbeats).isFalse();
            assertThat(leader.core.role()).isNotEqualTo(Role.LEADER);
        }
    }

    /** An overloaded host stretches its timeouts, so it leads for longer without a quorum. */
    @Test
    void overloadedLeaderWithoutAQuorumDoesNotRequestQuiescence() {
        CoreProbe leader = CoreProbe.settledLeader(OPTIONS, 3, 5);
        leader.read(1); // starts the idle time
        runHeartbeats(leader, IDLE_NANOS - 3 * ELECTION_NANOS / 2, 2, 3);
        leader.core.controls().slowdown(8);
        leader.event(new Event.Disconnected(id(2).node()));
        leader.event(new Event.Disconnected(id(3).node()));
        runHeartbeats(leader, 3 * ELECTION_NANOS);
        assertThat(leader.core.role()).isEqualTo(Role.LEADER);
        assertThat(leader.sent(RequestSleep.class)).isEmpty();
    }

    private static boolean quiescesAgainSoonAfter(Event event) {
        CoreProbe leader = quiescentLeader();
        leader.event(event);
        runHeartbeats(leader, ELECTION_NANOS + 2 * HEARTBEAT_NANOS, 2, 3);
        return !leader.sent(RequestSleep.class).isEmpty();
    }

    @Test
    void clientRequestRestartsTheIdleTimeButAPeerWakeUpDoesNot() {
        assertThat(IDLE_NANOS).isGreaterThan(2 * ELECTION_NANOS);
        assertThat(quiescesAgainSoonAfter(new Event.Read(7))).isFalse();
        assertThat(
                        quiescesAgainSoonAfter(
                                new Event.Received(id(2), new RequestReadIndex(5, 8, false))))
                .isFalse();
        assertThat(quiescesAgainSoonAfter(new Event.Received(id(2), new SleepReply(5, 0, false))))
                .isTrue();
        assertThat(
                        quiescesAgainSoonAfter(
                                new Event.Received(id(2), new RequestPreVote(6, at(5, 1)))))
                .isTrue();
    }

    @Test
    void lateResponsesAndIrrelevantEventsDoNotWakeTheLeader() {
        CoreProbe leader = quiescentLeader();
        leader.event(Event.Wake.INSTANCE);
        leader.receive(2, new HeartbeatReply(5, 0));
        leader.receive(2, new AppendAccepted(5, 1));
        leader.receive(2, new SleepReply(5, 1, true));
        leader.event(new Event.Suspected(id(2).node()));
        leader.event(new Event.SpaceChanged(LogRoom.AT_BOUND));
        assertThat(leader.core.isQuiescent()).isTrue();
        assertThat(leader.sent()).isEmpty();
    }

    @Test
    void proposalWakesTheLeaderAndIsReplicated() {
        CoreProbe leader = quiescentLeader();
        leader.propose(7);
        assertThat(leader.sentTo(2, AppendEntries.class).get(0).entries()).hasSize(1);
        CoreProbe other = quiescentLeader();
        other.forwarded(2, new ForwardProposal(5, 9, Payload.of(1)));
        assertThat(other.sentTo(3, AppendEntries.class).get(0).entries()).hasSize(1);
    }

    @Test
    void readOnAQuiescentLeaderNeedsANewRound() {
        CoreProbe leader = quiescentLeader();
        leader.read(7);
        assertThat(leader.effects(Effect.ReadReady.class)).isEmpty();
        Heartbeat heartbeat = leader.sentTo(2, Heartbeat.class).get(1);
        leader.receive(2, new HeartbeatReply(5, heartbeat.round() - 1));
        assertThat(leader.effects(Effect.ReadReady.class)).isEmpty();
        leader.receive(2, new HeartbeatReply(5, heartbeat.round()));
        assertThat(leader.effects(Effect.ReadReady.class)).hasSize(1);
    }

    @Test
    void noLeaseOutlivesItsPromisesWhileQuiescent() {
        CoreProbe leader = quiescentLeader(LEASES);
        leader.passTime(2 * ELECTION_NANOS);
        leader.event(new Event.Read(7, true));
        assertThat(leader.effects(Effect.ReadReady.class)).isEmpty();
    }

    @Test
    void transferAfterQuiescenceWaitsForHeartbeatResponses() {
        CoreProbe leader = quiescentLeader();
        leader.passTime(100 * ELECTION_NANOS);
        leader.event(new Event.Transfer(7, id(3).node()));
        assertThat(leader.effects(Effect.TransferAborted.class)).isEmpty();
        leader.receive(2, new HeartbeatReply(5, 0));
        assertThat(leader.sent(TimeoutNow.class)).isEmpty();
        leader.receive(3, new HeartbeatReply(5, 0));
        assertThat(leader.sentTo(3, TimeoutNow.class)).hasSize(1);
    }

    @Test
    void transferToASilentTargetIsAbortedAfterATimeout() {
        CoreProbe leader = quiescentLeader();
        leader.passTime(100 * ELECTION_NANOS);
        leader.event(new Event.Transfer(7, id(3).node()));
        leader.receive(2, new HeartbeatReply(5, 0));
        leader.passTime(ELECTION_NANOS / 2);
        assertThat(leader.effects(Effect.TransferAborted.class)).hasSize(1);
        assertThat(leader.core.role()).isEqualTo(Role.LEADER);
    }

    @Test
    void membershipChangeAfterQuiescenceWaitsForHeartbeatResponses() {
        CoreProbe leader = quiescentLeader();
        leader.passTime(100 * ELECTION_NANOS);
        leader.event(
                new Event.ChangeMembership(7, MembershipChange.builder().remove("n3").build()));
        assertThat(leader.effects(Effect.ChangeRefused.class)).isEmpty();
        assertThat(leader.core.last()).isEqualTo(at(5, 1));
        leader.receive(2, new HeartbeatReply(5, 0));
        leader.receive(3, new HeartbeatReply(5, 0));
        assertThat(leader.core.last()).isEqualTo(at(5, 2));
    }

    @Test
    void deferredTransferIsAbortedWhenLeadershipIsLost() {
        CoreProbe leader = quiescentLeader();
        leader.passTime(ELECTION_NANOS);
        leader.event(new Event.Transfer(7, id(3).node()));
        leader.receive(2, new AppendEntries(6, at(5, 1), List.of(), 0));
        assertThat(leader.effects(Effect.TransferAborted.class)).hasSize(1);
    }

    @Test
    void quiescentLeaderResignsWhenItHaltsOrCloses() {
        CoreProbe closed = quiescentLeader();
        closed.event(new Event.Resign());
        assertThat(closed.sent(Resignation.class)).hasSize(2);
        CoreProbe halted = quiescentLeader();
        halted.event(new Event.Failed(new Fault(Fault.Code.STORAGE_FAILED, "gone")));
        assertThat(halted.sent(Resignation.class)).hasSize(2);
        assertThat(halted.core.isQuiescent()).isFalse();
    }

    // ---- a follower ----

    /** Returns a follower of server 2 in term 5 with one entry, committed and applied. */
    private static CoreProbe following() {
        CoreProbe probe = CoreProbe.follower(OPTIONS, 3, new HardState(4, null));
        probe.append(2, 5, at(0, 0), CoreProbe.log(5), 1);
        probe.syncAll();
        probe.passTime(1);
        probe.sent();
        return probe;
    }

    private static boolean agreesToQuiesce(CoreProbe probe, RequestSleep request) {
        probe.receive(2, request);
        List<SleepReply> replies = probe.sentTo(2, SleepReply.class);
        assertThat(replies)
                .containsExactly(new SleepReply(5, request.attempt(), probe.core.isQuiescent()));
        return probe.core.isQuiescent();
    }

    private static CoreProbe quiescentFollower() {
        CoreProbe probe = following();
        assertThat(agreesToQuiesce(probe, new RequestSleep(5, at(5, 1), 3))).isTrue();
        return probe;
    }

    @Test
    void quiescentFollowerHasNoDeadline() {
        CoreProbe probe = quiescentFollower();
        assertThat(probe.core.deadlineNanos()).isEqualTo(RaftCore.NO_DEADLINE);
        probe.passTime(1_000 * ELECTION_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(probe.sent()).isEmpty();
    }

    @Test
    void followerWithADifferentOrUnsyncedLogDoesNotQuiesce() {
        assertThat(agreesToQuiesce(following(), new RequestSleep(5, at(4, 1), 3))).isFalse();
        CoreProbe more = following();
        more.append(2, 5, at(5, 1), CoreProbe.logFrom(2, 5), 2);
        more.syncAll();
        more.passTime(1);
        more.sent();
        assertThat(agreesToQuiesce(more, new RequestSleep(5, at(5, 1), 3))).isFalse();
        CoreProbe undurable = following();
        undurable.append(2, 5, at(5, 1), CoreProbe.logFrom(2, 5), 2);
        undurable.passTime(1);
        undurable.sent();
        assertThat(agreesToQuiesce(undurable, new RequestSleep(5, at(5, 2), 3))).isFalse();
    }

    @Test
    void followerThatHasNotAppliedEverythingDoesNotQuiesce() {
        CoreProbe probe = following();
        probe.machineIsStuck = true;
        probe.append(2, 5, at(5, 1), CoreProbe.logFrom(2, 5), 2);
        probe.syncAll();
        probe.sent();
        assertThat(agreesToQuiesce(probe, new RequestSleep(5, at(5, 2), 3))).isFalse();
    }

    @Test
    void requestOfAnEarlierTermIsRefusedWithTheCurrentTerm() {
        CoreProbe probe = following();
        probe.receive(3, new RequestSleep(4, at(5, 1), 3));
        assertThat(probe.core.isQuiescent()).isFalse();
        assertThat(probe.sentTo(3, SleepReply.class)).containsExactly(new SleepReply(5, 3, false));
    }

    @Test
    void requestOfALaterTermIsNotAcceptedBeforeTheTermIsDurable() {
        CoreProbe probe = following();
        probe.receive(3, new RequestSleep(6, at(5, 1), 3));
        assertThat(probe.core.isQuiescent()).isFalse();
        assertThat(probe.core.term()).isEqualTo(6);
    }

    @Test
    void lateRequestOfAResignedLeaderIsRefused() {
        CoreProbe probe = following();
        probe.receive(2, new Resignation(5));
        assertThat(agreesToQuiesce(probe, new RequestSleep(5, at(5, 1), 3))).isFalse();
    }

    @Test
    void preCandidateBecomesAFollowerOnAQuiescenceRequest() {
        CoreProbe probe = following();
        probe.passTime(2 * ELECTION_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.PRE_CANDIDATE);
        probe.receive(2, new RequestSleep(5, at(5, 1), 3));
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
    }

    private static CoreProbe woken(int from, Message message) {
        CoreProbe probe = quiescentFollower();
        probe.passTime(100 * ELECTION_NANOS);
        probe.receive(from, message);
        assertThat(probe.core.isQuiescent()).isFalse();
        return probe;
    }

    @Test
    void messageFromANonLeaderWakesAFollowerWhichNotifiesItsLeader() {
        CoreProbe probe = woken(3, new RequestPreVote(6, at(5, 1)));
        assertThat(probe.sentTo(2, SleepReply.class)).containsExactly(new SleepReply(5, 0, false));
        assertThat(probe.core.deadlineNanos() - probe.now())
                .isBetween(ELECTION_NANOS, 2 * ELECTION_NANOS);
        probe.passTime(2 * ELECTION_NANOS);
        assertThat(probe.core.role())
                .as("the leader does not respond")
                .isEqualTo(Role.PRE_CANDIDATE);
    }

    @Test
    void heartbeatWakesAFollowerAndGetsANormalResponse() {
        CoreProbe probe = woken(2, new Heartbeat(5, 1, 0));
        assertThat(probe.sent(SleepReply.class)).isEmpty();
        assertThat(probe.sent(HeartbeatReply.class)).hasSize(1);
    }

    @Test
    void quiescentFollowerRefusesVotesUnlessItSuspectsItsLeader() {
        CoreProbe probe = woken(3, new RequestPreVote(6, at(5, 1)));
        assertThat(probe.sentTo(3, PreVoteReply.class))
                .containsExactly(new PreVoteReply(5, false, id(2).node(), true));
        CoreProbe other = woken(3, new RequestVote(6, at(5, 1), false));
        assertThat(other.core.term()).isEqualTo(5);
    }

    @Test
    void localRequestWakesAFollowerAndItsLeader() {
        CoreProbe probe = quiescentFollower();
        probe.propose(7);
        assertThat(probe.core.isQuiescent()).isFalse();
        assertThat(probe.core.leader()).as("to which the host forwards it").isNotNull();
        CoreProbe reader = quiescentFollower();
        reader.read(7);
        assertThat(reader.core.isQuiescent()).isFalse();
        assertThat(reader.sentTo(2, SleepReply.class)).hasSize(1);
    }

    @Test
    void resignationWakesAFollowerAndEndsLeaderStickiness() {
        CoreProbe probe = woken(2, new Resignation(5));
        probe.receive(3, new RequestPreVote(6, at(5, 1)));
        assertThat(probe.sentTo(3, PreVoteReply.class).get(0).granted()).isTrue();
    }

    @Test
    void followerThatSuspectsItsLeaderCampaignsEarlyAndGrantsPreVotes() {
        CoreProbe probe = quiescentFollower();
        probe.event(new Event.Suspected(id(3).node()));
        assertThat(probe.core.isQuiescent()).as("the suspected host is not the leader's").isTrue();
        probe.event(new Event.Suspected(id(2).node()));
        assertThat(probe.core.isQuiescent()).isFalse();
        assertThat(probe.core.deadlineNanos() - probe.now()).isLessThan(ELECTION_NANOS);
        probe.receive(3, new RequestPreVote(6, at(5, 1)));
        assertThat(probe.sentTo(3, PreVoteReply.class).get(0).granted()).isTrue();
        probe.passTime(ELECTION_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.PRE_CANDIDATE);
    }

    @Test
    void falseSuspicionCausesNoElection() {
        CoreProbe probe = quiescentFollower();
        probe.event(new Event.Suspected(id(2).node()));
        probe.receive(2, new Heartbeat(5, 1, 0));
        probe.passTime(ELECTION_NANOS);
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        probe.receive(2, new Heartbeat(5, 1, 0));
        probe.receive(3, new RequestPreVote(6, at(5, 1)));
        assertThat(probe.sentTo(3, PreVoteReply.class).get(0).granted()).isFalse();
    }

    @Test
    void restartedFollowerIsActiveAndSendsItsLeaderAPreVote() {
        CoreProbe probe = quiescentFollower().restart();
        assertThat(probe.core.isQuiescent()).isFalse();
        probe.passTime(2 * ELECTION_NANOS);
        assertThat(probe.sentTo(2, RequestPreVote.class)).hasSize(1);
    }
}
