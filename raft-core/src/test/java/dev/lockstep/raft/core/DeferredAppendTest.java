package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.OPTIONS;
import static dev.lockstep.raft.core.CoreProbe.id;
import static dev.lockstep.raft.core.CoreProbe.witness;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The appends that {@link RaftCore#mayDeferAppends} allows a leader to collect. */
class DeferredAppendTest {
    private static final long TERM = 5;
    private static final long ROUND_TRIP_NANOS = 1_000_000;

    /** Returns a busy leader that has committed index 2, which server 3 acknowledged too late. */
    private static CoreProbe busyLeader(RaftOptions options) {
        CoreProbe leader = CoreProbe.settledLeader(options, 3, TERM);
        leader.core.controls().mayDeferAppends(true);
        leader.propose(0);
        leader.syncAll();
        leader.passTime(4 * ROUND_TRIP_NANOS); // the first sample counts for a quarter
        leader.receive(2, new AppendAccepted(TERM, 2));
        leader.receive(3, new AppendAccepted(TERM, 2));
        leader.sent();
        leader.effects();
        return leader;
    }

    private static void commitWith(CoreProbe leader, int server) {
        leader.propose(leader.core.lastIndex());
        leader.syncAll();
        leader.passTime(ROUND_TRIP_NANOS);
        leader.receive(server, new AppendAccepted(TERM, leader.core.lastIndex()));
        assertThat(leader.core.commitIndex()).isEqualTo(leader.core.lastIndex());
    }

    private static void endInterval(CoreProbe leader) {
        leader.passTime(leader.core.deadlineNanos() - leader.now());
    }

    private static boolean isDeferring(CoreProbe leader) {
        return leader.core.deferralDeadlineNanos() != RaftCore.NO_DEADLINE;
    }

    /** Takes the indexes of each append to a server. */
    private static List<List<Long>> appendsTo(CoreProbe leader, int server) {
        return leader.sentTo(server, AppendEntries.class).stream()
                .map(append -> append.entries().stream().map(Entry::index).toList())
                .toList();
    }

    @Test
    void trailingFollowerGetsSeveralEntriesInOneAppend() {
        CoreProbe leader = busyLeader(OPTIONS);
        commitWith(leader, 2);
        commitWith(leader, 2);
        assertThat(appendsTo(leader, 2)).containsExactly(List.of(3L), List.of(4L));
        assertThat(appendsTo(leader, 3)).isEmpty();
        assertThat(isDeferring(leader)).isTrue();

        endInterval(leader);
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L, 4L));
        assertThat(isDeferring(leader)).isFalse();
    }

    @Test
    void deferralEndsWhenTheOtherFollowerTakesTwiceAsLongAsUsual() {
        CoreProbe leader = busyLeader(OPTIONS);
        leader.propose(1);
        leader.syncAll();
        assertThat(leader.core.deferralDeadlineNanos())
                .isEqualTo(leader.now() + 2 * ROUND_TRIP_NANOS);

        leader.passTime(2 * ROUND_TRIP_NANOS - 1);
        assertThat(appendsTo(leader, 3)).isEmpty();
        leader.passTime(1);
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L));
    }

    @Test
    void deferralEndsWhenTheOtherFollowerStopsInTheMiddleOfAPipeline() {
        CoreProbe leader = busyLeader(OPTIONS);
        leader.propose(1);
        leader.propose(2);
        leader.syncAll();
        leader.passTime(ROUND_TRIP_NANOS);
        leader.receive(2, new AppendAccepted(TERM, 3));
        assertThat(appendsTo(leader, 3)).isEmpty();

        leader.passTime(2 * ROUND_TRIP_NANOS);
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L, 4L));
    }

    @Test
    void appendsToAWitnessAreNotDeferred() {
        Membership members = Membership.ofVoters(List.of(id(1), id(2), witness(3)));
        CoreProbe leader = CoreProbe.leader(members, TERM);
        leader.core.controls().mayDeferAppends(true);
        for (int i = 0; i < 3; i++) {
            commitWith(leader, 2);
            assertThat(isDeferring(leader)).isFalse();
            leader.event(
                    new Event.Received(
                            witness(3), new AppendAccepted(TERM, leader.core.lastIndex())));
        }
    }

    @Test
    void longHeartbeatIntervalDoesNotLengthenTheDeferral() {
        CoreProbe leader =
                busyLeader(OPTIONS.with().heartbeatInterval(Duration.ofMillis(250)).build());
        long startNanos = leader.now();
        commitWith(leader, 2);
        assertThat(leader.core.deferralDeadlineNanos()).isEqualTo(startNanos + 100_000_000);

        leader.passTime(leader.core.deferralDeadlineNanos() - leader.now());
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L));
    }

    @Test
    void nothingIsDeferredUnlessTheHostAllowsIt() {
        CoreProbe leader = busyLeader(OPTIONS);
        leader.core.controls().mayDeferAppends(false);
        leader.propose(1);
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L));
    }

    @Test
    void followersSwapPlacesWhenTheTrailingOneIsFaster() {
        CoreProbe leader = busyLeader(OPTIONS);
        leader.propose(1);
        leader.syncAll();
        endInterval(leader);
        leader.receive(3, new AppendAccepted(TERM, 3));
        leader.receive(2, new AppendAccepted(TERM, 3));
        leader.sent();

        leader.propose(2);
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(4L));
        assertThat(appendsTo(leader, 2)).isEmpty();
    }

    @Test
    void firstWriteAfterAnIdleIntervalGoesToAllFollowers() {
        CoreProbe leader = busyLeader(OPTIONS);
        endInterval(leader);
        leader.propose(1);
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L));
    }

    @Test
    void writeDoesNotWaitForTheLeadersDisk() {
        CoreProbe leader = busyLeader(OPTIONS);
        leader.propose(1);
        leader.receive(2, new AppendAccepted(TERM, 3));
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L));
        leader.receive(3, new AppendAccepted(TERM, 3));
        assertThat(leader.core.commitIndex()).isEqualTo(3);

        leader.propose(2);
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(4L));
    }

    @Test
    void deferralEndsWhenTheOtherFollowerDisconnects() {
        CoreProbe leader = busyLeader(OPTIONS);
        leader.propose(1);
        leader.event(new Event.Disconnected(id(2).node()));
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L));
    }

    @Test
    void deferralEndsWhenTheOtherFollowersWindowIsFull() {
        CoreProbe leader = busyLeader(OPTIONS.with().maxInflightMessages(1).build());
        leader.propose(1);
        assertThat(appendsTo(leader, 3)).isEmpty();
        leader.propose(2);
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L, 4L));
    }

    @Test
    void largeCommandIsNotDeferred() {
        CoreProbe leader = busyLeader(OPTIONS);
        leader.propose(Payload.wrap(new byte[4096]));
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L));
    }

    @Test
    void readAtTheFollowerEndsItsDeferral() {
        CoreProbe leader = busyLeader(OPTIONS);
        commitWith(leader, 2);
        leader.receive(3, new RequestReadIndex(TERM, 1, false));
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L));
        long round = leader.sentTo(2, Heartbeat.class).get(0).round();
        leader.receive(2, new HeartbeatReply(TERM, round));
        assertThat(leader.sentTo(3, ReadIndexReply.class)).hasSize(1);
        leader.receive(3, new AppendAccepted(TERM, 3));

        leader.propose(1);
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(4L));
    }

    @Test
    void followerWithClientsGetsEntriesAtOnceUntilTheyAreGone() {
        CoreProbe leader = busyLeader(OPTIONS);
        leader.forwarded(3, new ForwardProposal(TERM, 1, EntryKind.COMMAND, Payload.of(1)));
        for (int interval = 0; interval < 100; interval++) {
            commitWith(leader, 2);
            assertThat(isDeferring(leader)).isFalse();
            endInterval(leader);
            leader.receive(3, new AppendAccepted(TERM, leader.core.lastIndex()));
        }
        commitWith(leader, 2);
        assertThat(isDeferring(leader)).isTrue();
    }

    @Test
    void hostCanSuspendTheDeferral() {
        CoreProbe leader = busyLeader(OPTIONS);
        commitWith(leader, 2);
        leader.core.controls().suspendDeferral();
        leader.drain();
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L));
    }

    @Test
    void deferralEndsOnceItHasCostADiskRead() {
        CoreProbe leader = busyLeader(OPTIONS);
        commitWith(leader, 2);
        leader.core.controls().freeMemory();
        leader.drain();
        assertThat(leader.effects(Effect.Load.class)).hasSize(1);
        leader.event(new Event.Loaded(3, leader.disk().read(3, Integer.MAX_VALUE)));
        leader.receive(3, new AppendAccepted(TERM, 3));

        leader.propose(1);
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L), List.of(4L));
    }

    @Test
    void compactionDoesNotCostTheFollowerASnapshot() {
        CoreProbe leader = busyLeader(OPTIONS);
        commitWith(leader, 2);
        leader.event(new Event.Snapshots(new SnapshotEvent.LogNearLimit()));
        var take = (SnapshotTask.Take) leader.effects(Effect.Snapshots.class).get(0).work();
        leader.event(new Event.Snapshots(new SnapshotEvent.Taken(take.meta())));

        assertThat(leader.core.firstIndex()).isEqualTo(4);
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L));
        assertThat(leader.sent(InstallSnapshot.class)).isEmpty();
    }

    @Test
    void trailingFollowerCanTakeOverLeadership() {
        CoreProbe leader = busyLeader(OPTIONS);
        commitWith(leader, 2);
        leader.receive(3, new HeartbeatReply(TERM, 0, 0, 0, OPTIONS.electionPriority()));
        assertThat(leader.core.transferTargets()).contains(id(3).node());

        leader.event(new Event.Transfer(9, id(3).node()));
        assertThat(appendsTo(leader, 3)).containsExactly(List.of(3L));
    }

    @Test
    void deferredAppendsReplaceHeartbeatsOnlyWhileTheyAreAcknowledged() {
        CoreProbe leader = busyLeader(OPTIONS);
        assertThat(heartbeatsIn(8, leader, true)).isEqualTo(2);
        assertThat(heartbeatsIn(4, leader, false)).isEqualTo(4);
    }

    private static int heartbeatsIn(int intervals, CoreProbe leader, boolean acknowledges) {
        int count = 0;
        for (int i = 0; i < intervals; i++) {
            commitWith(leader, 2);
            endInterval(leader);
            for (Heartbeat heartbeat : leader.sentTo(3, Heartbeat.class)) {
                leader.receive(3, new HeartbeatReply(TERM, heartbeat.round()));
                count++;
            }
            if (acknowledges) {
                leader.receive(3, new AppendAccepted(TERM, leader.core.lastIndex()));
            }
        }
        return count;
    }
}
