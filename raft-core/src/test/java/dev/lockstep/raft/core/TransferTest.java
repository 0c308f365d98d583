package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.ELECTION_NANOS;
import static dev.lockstep.raft.core.CoreProbe.HEARTBEAT_NANOS;
import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.Refusal;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.message.VoteReply;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.Role;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Leadership transfer.
 *
 * <p>Known Raft bugs that these tests guard against:
 *
 * <ul>
 *   <li>A transfer under load never completes (scenario {@code transfer-under-load}).
 * </ul>
 */
class TransferTest {
    @Test
    void timeoutNowIsSentOnceWhenTheTargetHasCaughtUp() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.propose(1);
        leader.event(new Event.Transfer(9, id(3).node()));
        assertThat(leader.sent(TimeoutNow.class)).isEmpty();
        leader.receive(2, new AppendAccepted(5, 2));
        assertThat(leader.sent(TimeoutNow.class))
                .as("only another follower has caught up")
                .isEmpty();
        leader.receive(3, new AppendAccepted(5, 2));
        leader.receive(3, new AppendAccepted(5, 2));
        assertThat(leader.sentTo(3, TimeoutNow.class)).hasSize(1);
    }

    @Test
    void defaultTargetIsTheMostUpToDateFollower() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.propose(1);
        leader.syncAll();
        leader.receive(3, new AppendAccepted(5, 2));
        leader.event(new Event.Transfer(9, null));
        assertThat(leader.sentTo(3, TimeoutNow.class)).hasSize(1);
    }

    @Test
    void followerThatReportsAFullDiskIsNotChosen() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.receive(2, new AppendAccepted(5, 1, ELECTION_NANOS / 1_000_000));
        leader.event(new Event.Transfer(9, null));
        assertThat(leader.sentTo(3, TimeoutNow.class)).hasSize(1);
    }

    /** Without the wait, the proposers of these entries would get an unknown outcome. */
    @Test
    void transferWaitsOnlyBrieflyForAppendedEntriesToCommit() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.propose(1);
        leader.receive(3, new AppendAccepted(5, 2));
        leader.event(new Event.Transfer(9, id(3).node()));
        assertThat(leader.sent(TimeoutNow.class)).as("its own disk hangs").isEmpty();
        for (int i = 0; i < 3; i++) {
            leader.passTime(HEARTBEAT_NANOS);
            leader.receive(3, new HeartbeatReply(5, 0));
        }
        assertThat(leader.sentTo(3, TimeoutNow.class)).hasSize(1);
    }

    @Test
    void proposalsAreNotAppendedDuringATransfer() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.event(new Event.Transfer(9, null));
        assertThat(leader.propose(1)).isEqualTo(Refusal.NO_LEADER);
        assertThat(leader.core.last()).isEqualTo(at(5, 1));
    }

    @Test
    void failedTransferLeavesTheLeaderUnchanged() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.event(new Event.Transfer(9, id(3).node()));
        for (int i = 0; i < 10; i++) {
            leader.syncAll();
            leader.passTime(HEARTBEAT_NANOS);
            leader.receive(2, new HeartbeatReply(5, 0));
        }
        List<Effect.TransferAborted> aborted = leader.effects(Effect.TransferAborted.class);
        assertThat(aborted).hasSize(1);
        assertThat(aborted.get(0).id()).isEqualTo(9);
        assertThat(aborted.get(0).reason()).contains("n3/").contains("remains the leader");
        assertThat(leader.propose(1)).isNull();
    }

    @Test
    void lossOfQuorumAbortsTheTransfer() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.passTime(HEARTBEAT_NANOS);
        leader.event(new Event.Transfer(9, id(3).node()));
        while (leader.core.role() == Role.LEADER) {
            leader.passTime(HEARTBEAT_NANOS);
        }
        List<Effect.TransferAborted> aborted = leader.effects(Effect.TransferAborted.class);
        assertThat(aborted).hasSize(1);
        assertThat(aborted.get(0).id()).isEqualTo(9);
    }

    @Test
    void transferNeedsALeaderAResponsiveTargetAndNoOtherTransfer() {
        CoreProbe follower = CoreProbe.follower(3, 4);
        follower.event(new Event.Transfer(1, null));
        assertThat(follower.effects(Effect.TransferAborted.class)).hasSize(1);
        CoreProbe leader = CoreProbe.settledLeader(5, 5);
        for (int i = 0; i < 10; i++) {
            leader.syncAll();
            leader.passTime(HEARTBEAT_NANOS);
            leader.receive(2, new HeartbeatReply(5, 0));
            leader.receive(3, new HeartbeatReply(5, 0));
        }
        leader.event(new Event.Transfer(2, id(4).node()));
        assertThat(leader.effects(Effect.TransferAborted.class)).as("silent target").hasSize(1);
        leader.event(new Event.Transfer(3, id(2).node()));
        leader.event(new Event.Transfer(4, id(3).node()));
        assertThat(leader.effects(Effect.TransferAborted.class))
                .extracting(Effect.TransferAborted::id)
                .containsExactly(4L);
    }

    @Test
    void targetCampaignsAtOnceAndWinsAfterItsSync() {
        CoreProbe target = CoreProbe.follower(3, 4);
        target.receive(2, new Heartbeat(4, 0, 0));
        target.receive(2, new TimeoutNow(4));
        assertThat(target.core.role()).isEqualTo(Role.CANDIDATE);
        assertThat(target.sent(RequestVote.class)).isEmpty();
        target.syncAll();
        assertThat(target.sent(RequestVote.class))
                .containsOnly(new RequestVote(5, at(0, 0), true))
                .hasSize(2);
        target.receive(2, new VoteReply(5, true));
        assertThat(target.core.role()).isEqualTo(Role.LEADER);
    }

    @Test
    void timeoutNowOfAnOlderTermIsIgnored() {
        CoreProbe target = CoreProbe.follower(3, 4);
        target.receive(2, new TimeoutNow(3));
        assertThat(target.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(target.core.term()).isEqualTo(4);
    }

    @Test
    void transferVoteBypassesLeaderStickinessButNotTheVotingRules() {
        CoreProbe voter = CoreProbe.follower(3, 4, 4, 4);
        voter.receive(2, new Heartbeat(4, 0, 0));
        voter.receive(3, new RequestVote(5, at(4, 1), true));
        voter.receive(3, new RequestVote(6, at(4, 2), true));
        voter.syncAll();
        assertThat(voter.sentTo(3, VoteReply.class))
                .containsExactly(new VoteReply(5, false), new VoteReply(6, true));
        assertThat(voter.core.hardState()).isEqualTo(new HardState(6, id(3)));
    }

    @Test
    void onlyDisconnectionOfTheTargetAbortsATransfer() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.event(new Event.Transfer(9, id(3).node()));
        leader.event(new Event.Disconnected(id(2).node()));
        assertThat(leader.effects(Effect.TransferAborted.class)).isEmpty();
        leader.event(new Event.Disconnected(id(3).node()));
        assertThat(leader.effects(Effect.TransferAborted.class)).hasSize(1);
    }

    @Test
    void transferTargetsAreConnectedHealthyAndOfNoLowerPriority() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        assertThat(leader.core.transferTargets())
                .as("no follower has reported its health")
                .isEmpty();
        leader.receive(2, new HeartbeatReply(5, 0));
        leader.receive(3, new HeartbeatReply(5, 0));
        assertThat(leader.core.transferTargets()).containsExactly(id(2).node(), id(3).node());
        leader.propose(1); // sent to both, acknowledged by neither
        assertThat(leader.core.transferTargets()).hasSize(2);

        leader.receive(2, new HeartbeatReply(5, 0, 0, 0, 99));
        assertThat(leader.core.transferTargets())
                .as("lower priority")
                .containsExactly(id(3).node());
        leader.receive(2, new HeartbeatReply(5, 0, 0, ELECTION_NANOS / 1_000_000, 100));
        assertThat(leader.core.transferTargets()).as("stuck").containsExactly(id(3).node());
        leader.receive(2, new HeartbeatReply(5, 0));
        leader.event(new Event.Disconnected(id(2).node()));
        assertThat(leader.core.transferTargets()).as("disconnected").containsExactly(id(3).node());
    }

    @Test
    void noTransferTargetsDuringAMembershipChangeOrTransfer() {
        for (Event begun :
                List.of(
                        new Event.Transfer(9, id(3).node()),
                        new Event.ChangeMembership(
                                9,
                                MembershipChange.builder().remove(id(2).node().value()).build()))) {
            CoreProbe leader = CoreProbe.settledLeader(3, 5);
            leader.receive(2, new HeartbeatReply(5, 0));
            leader.receive(3, new HeartbeatReply(5, 0));
            assertThat(leader.core.transferTargets()).hasSize(2);
            leader.event(begun);
            assertThat(leader.core.transferTargets()).as("%s", begun).isEmpty();
        }
        assertThat(CoreProbe.follower(3, 4).core.transferTargets()).isEmpty();
    }
}
