package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.ELECTION_NANOS;
import static dev.lockstep.raft.core.CoreProbe.HEARTBEAT_NANOS;
import static dev.lockstep.raft.core.CoreProbe.OPTIONS;
import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.id;
import static dev.lockstep.raft.core.CoreProbe.logFrom;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.health.ReservedStalls;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Leadership transfers to a healthier replica or to a higher priority. */
class HealthTest {
    private static final long ELECTION_MILLIS = OPTIONS.electionTimeout().toMillis();

    private static HeartbeatReply healthy() {
        return new HeartbeatReply(5, 0, 0, 0, 100);
    }

    private static HeartbeatReply stalled(long millis) {
        return new HeartbeatReply(5, 0, 0, millis, 100);
    }

    private static void heartbeats(
            CoreProbe leader, int count, HeartbeatReply two, HeartbeatReply three) {
        for (int i = 0; i < count; i++) {
            leader.passTime(HEARTBEAT_NANOS);
            leader.receive(2, two);
            leader.receive(3, three);
        }
    }

    @Test
    void leaderWithAStuckDiskTransfersToAHealthyUpToDateFollower() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.syncAll();
        leader.propose(1); // never synced
        leader.receive(3, new AppendAccepted(5, 2));
        heartbeats(leader, 9, healthy(), healthy());
        assertThat(leader.sent(TimeoutNow.class)).as("not yet for an election timeout").isEmpty();
        heartbeats(leader, 3, healthy(), healthy());
        assertThat(leader.sentTo(3, TimeoutNow.class)).hasSize(1);
        assertThat(leader.sentTo(2, TimeoutNow.class)).isEmpty();
    }

    @Test
    void leaderWithAStuckDiskTransfersAfterExactlyOneElectionTimeout() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.syncAll();
        leader.propose(1); // never synced
        leader.receive(3, new AppendAccepted(5, 2));
        long heartbeats = ELECTION_NANOS / HEARTBEAT_NANOS;
        heartbeats(leader, (int) heartbeats - 1, healthy(), healthy());
        assertThat(leader.sent(TimeoutNow.class)).isEmpty();
        heartbeats(leader, 1, healthy(), healthy());
        assertThat(leader.sentTo(3, TimeoutNow.class)).hasSize(1);
    }

    @Test
    void replicaStalledForHalfAnElectionTimeoutIsNotATransferTarget() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.syncAll();
        leader.propose(1); // never synced
        leader.receive(3, new AppendAccepted(5, 2));
        HeartbeatReply tooLong = stalled(ELECTION_MILLIS / 2);
        heartbeats(leader, 15, tooLong, tooLong);
        assertThat(leader.sent(TimeoutNow.class)).isEmpty();
        heartbeats(leader, 2, tooLong, stalled(ELECTION_MILLIS / 2 - 1));
        assertThat(leader.sentTo(3, TimeoutNow.class)).hasSize(1);
    }

    @Test
    void leaderWithAStuckStateMachineTransfersLeadership() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.machineIsStuck = true;
        leader.propose(1);
        leader.syncAll();
        leader.receive(2, new AppendAccepted(5, 2));
        leader.receive(3, new AppendAccepted(5, 2));
        assertThat(leader.applied()).isNotEmpty(); // never reported as applied
        heartbeats(leader, 12, healthy(), healthy());
        assertThat(leader.sent(TimeoutNow.class)).hasSize(1);
    }

    @Test
    void leaderStaysWhenAllReplicasAreEquallyStuck() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.syncAll();
        leader.propose(1);
        leader.receive(2, new AppendAccepted(5, 2));
        leader.receive(3, new AppendAccepted(5, 2));
        for (int i = 0; i < 50; i++) {
            HeartbeatReply alike = stalled(i * ELECTION_MILLIS / 10);
            heartbeats(leader, 1, alike, alike);
        }
        assertThat(leader.sent(TimeoutNow.class)).isEmpty();
        assertThat(leader.core.role()).isEqualTo(Role.LEADER);
    }

    @Test
    void slowLeaderStaysWhileItsFollowersAreAsSlow() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.syncAll();
        for (int i = 0; i < 30; i++) {
            leader.propose(i);
        }
        for (int i = 0; i < 30; i++) {
            heartbeats(leader, 5, healthy(), healthy());
            leader.sync();
            leader.receive(3, new AppendAccepted(5, i + 2));
        }
        assertThat(leader.sent(TimeoutNow.class)).isEmpty();
    }

    @Test
    void laggingFollowerIsNotATransferTarget() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.propose(1);
        leader.syncAll();
        leader.receive(2, new AppendAccepted(5, 2));
        leader.propose(2); // its disk hangs from here on
        heartbeats(leader, 12, stalled(ELECTION_MILLIS), healthy());
        assertThat(leader.sent(TimeoutNow.class)).as("3 lacks what is committed").isEmpty();
    }

    @Test
    void idleLeaderProbesItsDiskPeriodically() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.syncAll();
        leader.effects();
        heartbeats(leader, 19, healthy(), healthy());
        assertThat(leader.unsynced()).isZero();
        heartbeats(leader, 2, healthy(), healthy());
        assertThat(leader.unsynced()).isEqualTo(1);
        Effect.Persist probe = leader.effects(Effect.Persist.class).get(0);
        assertThat(probe.hardState()).isEqualTo(leader.core.hardState());
        assertThat(probe.entries()).isEmpty();
        heartbeats(leader, 12, healthy(), healthy());
        assertThat(leader.sent(TimeoutNow.class)).as("all disks may be slow").isEmpty();
        assertThat(leader.core.last().index()).as("one entry tests them").isEqualTo(2);
        leader.receive(3, new AppendAccepted(5, 2));
        heartbeats(leader, 1, healthy(), healthy());
        assertThat(leader.sentTo(3, TimeoutNow.class)).hasSize(1);
    }

    @Test
    void everyResponseCarriesHealth() {
        CoreProbe follower = CoreProbe.follower(3, 4);
        follower.machineIsStuck = true;
        follower.append(2, 4, at(0, 0), logFrom(1, 4), 1);
        follower.passTime(300_000_000);
        follower.receive(2, new Heartbeat(4, 1, 3));
        assertThat(follower.sentTo(2, HeartbeatReply.class))
                .containsExactly(new HeartbeatReply(4, 3, 0, 300, 100));
        follower.append(2, 4, at(4, 1), logFrom(2, 4), 1);
        follower.syncAll();
        assertThat(follower.sentTo(2, AppendAccepted.class))
                .containsExactly(new AppendAccepted(4, 1), new AppendAccepted(4, 2, 300));
    }

    @Test
    void leaderWhoseDiskFailsResignsAtOnce() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        leader.event(new Event.Failed(new Fault(Fault.Code.STORAGE_FAILED, "gone")));
        assertThat(leader.sent(Resignation.class)).containsOnly(new Resignation(5)).hasSize(2);
        assertThat(leader.core.role()).isEqualTo(Role.HALTED);
        CoreProbe follower = CoreProbe.follower(3, 5);
        follower.event(new Event.Failed(new Fault(Fault.Code.STORAGE_FAILED, "gone")));
        assertThat(follower.sent(Resignation.class)).isEmpty();
    }

    @Test
    void drainedFollowerTakesOverFromAStalledLeaderButNotByPriority() {
        CoreProbe leader = CoreProbe.settledLeader(priority(50), 3, 5);
        HeartbeatReply drained = stalled(ReservedStalls.DRAINED_MILLIS);
        for (int i = 0; i < 40; i++) {
            heartbeats(leader, 1, drained, drained);
            leader.syncAll();
        }
        assertThat(leader.sent(TimeoutNow.class)).isEmpty();
        leader.propose(1); // never synced
        leader.receive(3, new AppendAccepted(5, 2, ReservedStalls.DRAINED_MILLIS));
        heartbeats(leader, 16, drained, drained);
        assertThat(leader.sentTo(3, TimeoutNow.class)).hasSize(1);
    }

    // ---- priorities ----

    private static RaftOptions priority(int value) {
        return OPTIONS.with().electionPriority(value).build();
    }

    @Test
    void higherPriorityCampaignsEarlierAndLowerWaitsAtMostOneMoreElectionTimeout() {
        for (int i = 0; i < 20; i++) {
            CoreProbe first = CoreProbe.follower(3, 4 + i);
            assertThat(first.core.deadlineNanos()).isBetween(ELECTION_NANOS, 2 * ELECTION_NANOS);
            CoreProbe last = CoreProbe.follower(priority(0), 3, new HardState(4 + i, null));
            assertThat(last.core.deadlineNanos()).isBetween(2 * ELECTION_NANOS, 3 * ELECTION_NANOS);
        }
    }

    @Test
    void lowerPriorityLeaderTransfersToAHealthyCaughtUpFollower() {
        CoreProbe leader = CoreProbe.settledLeader(priority(50), 3, 5);
        leader.syncAll();
        HeartbeatReply equal = new HeartbeatReply(5, 0, 0, 0, 50);
        HeartbeatReply higher = new HeartbeatReply(5, 0, 0, 0, 70);
        HeartbeatReply sick = new HeartbeatReply(5, 0, 0, 800, 100);
        for (int i = 0; i < 25; i++) {
            heartbeats(leader, 1, equal, sick);
            leader.syncAll();
        }
        assertThat(leader.sent(TimeoutNow.class)).isEmpty();
        for (int i = 0; i < 22; i++) { // the new priority must last for two election timeouts
            heartbeats(leader, 1, higher, sick);
            leader.syncAll();
        }
        assertThat(leader.sentTo(2, TimeoutNow.class)).hasSize(1);
    }

    /** A distant follower is rarely at the commit index, but its missing entries are in flight. */
    @Test
    void leadershipMovesUnderLoadToAHigherPriorityThatKeepsUp() {
        CoreProbe leader = CoreProbe.settledLeader(priority(50), 3, 5);
        HeartbeatReply equal = new HeartbeatReply(5, 0, 0, 0, 50);
        HeartbeatReply higher = new HeartbeatReply(5, 0, 0, 0, 70);
        for (int i = 0; i < 25; i++) {
            leader.propose(i);
            leader.syncAll();
            long last = leader.core.last().index();
            leader.receive(2, new AppendAccepted(5, last - 1));
            leader.receive(3, new AppendAccepted(5, last));
            heartbeats(leader, 1, higher, equal);
        }
        leader.receive(2, new AppendAccepted(5, leader.core.last().index()));
        assertThat(leader.sentTo(2, TimeoutNow.class)).hasSize(1);
    }

    @Test
    void newLeaderTransfersToAHigherPriorityAfterTwoElectionTimeouts() {
        CoreProbe leader = CoreProbe.settledLeader(priority(50), 3, 5);
        leader.syncAll();
        HeartbeatReply higher = new HeartbeatReply(5, 0, 0, 0, 70);
        long heartbeats = 2 * ELECTION_NANOS / HEARTBEAT_NANOS;
        heartbeats(leader, 2, higher, higher); // the wait starts at the heartbeat after the report
        for (int i = 1; i < heartbeats; i++) {
            heartbeats(leader, 1, higher, higher);
            leader.syncAll();
        }
        assertThat(leader.sent(TimeoutNow.class)).isEmpty();
        heartbeats(leader, 1, higher, higher);
        assertThat(leader.sent(TimeoutNow.class)).hasSize(1);
    }

    @Test
    void failedTransferIsRetriedOnlyAfterADelay() {
        CoreProbe leader = CoreProbe.settledLeader(priority(50), 3, 5);
        int asked = 0;
        for (int i = 0; i < 100; i++) {
            leader.syncAll();
            heartbeats(leader, 1, healthy(), new HeartbeatReply(5, 0, 0, 0, 50));
            List<TimeoutNow> sent = leader.sentTo(2, TimeoutNow.class);
            asked += sent.size();
        }
        assertThat(asked).isBetween(1, 3);
        assertThat(id(2)).isNotNull();
    }

    @Test
    void equalPrioritiesCauseNoTransfer() {
        CoreProbe leader = CoreProbe.settledLeader(3, 5);
        for (int i = 0; i < 60; i++) {
            leader.syncAll();
            heartbeats(leader, 1, healthy(), healthy());
        }
        assertThat(leader.sent(TimeoutNow.class)).isEmpty();
    }
}
