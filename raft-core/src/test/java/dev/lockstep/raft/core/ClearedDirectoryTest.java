package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.ELECTION_NANOS;
import static dev.lockstep.raft.core.CoreProbe.HEARTBEAT_NANOS;
import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.entries;
import static dev.lockstep.raft.core.CoreProbe.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.AppendRejected;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.VoteReply;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.HostIdentity;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A replica returns from an older copy of its directory, after an operator cleared the fault. */
class ClearedDirectoryTest {
    private static final Event SECOND_CLEARED = new Event.DirectoryCleared(id(2).node());

    @Test
    void leaderSendsTheLostEntriesAgain() {
        CoreProbe leader = CoreProbe.settledLeader(3, 4, 1, 1, 1);
        leader.propose(7);
        leader.syncAll();
        long last = leader.core.lastIndex();
        leader.receive(2, new AppendAccepted(leader.core.term(), last));
        leader.sent();
        leader.event(SECOND_CLEARED);
        leader.receive(2, new AppendRejected(leader.core.term(), last, at(4, last - 1)));
        assertThat(leader.sentTo(2, AppendEntries.class))
                .anyMatch(append -> append.previous().index() == last - 1);
        leader.passTime(HEARTBEAT_NANOS);
        assertThat(leader.sentTo(2, Heartbeat.class))
                .isNotEmpty()
                .allMatch(heartbeat -> heartbeat.commit() == 0);
    }

    @Test
    void earlierAcknowledgementNoLongerCounts() {
        CoreProbe leader = CoreProbe.settledLeader(5, 4, 1);
        leader.propose(7);
        leader.syncAll();
        long index = leader.core.lastIndex();
        AppendAccepted accepted = new AppendAccepted(leader.core.term(), index);
        leader.receive(2, accepted);
        leader.event(SECOND_CLEARED);
        leader.receive(3, accepted);
        assertThat(leader.core.commitIndex()).isLessThan(index);
        leader.receive(2, accepted);
        assertThat(leader.core.commitIndex()).isEqualTo(index);
    }

    @Test
    void replicaNeitherVotesNorCampaignsUntilItHasCaughtUp() {
        CoreProbe replica = CoreProbe.follower(3, 4, 4);
        replica.event(new Event.DirectoryCleared(id(1).node()));
        replica.append(2, 4, at(4, 3), List.of(), 3);
        replica.passTime(3 * ELECTION_NANOS);
        assertThat(replica.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(votes(replica, at(4, 2))).isFalse();

        replica.append(2, 4, at(4, 1), entries(4, 2, 3), 3);
        assertThat(votes(replica, at(4, 3))).isTrue();
    }

    @Test
    void replicaThatCatchesUpVotesOnlyForALogWithTheLostEntries() {
        CoreProbe replica = CoreProbe.follower(3, 4, 3);
        replica.event(new Event.DirectoryCleared(id(1).node()));
        replica.append(2, 4, at(4, 3), List.of(), 3);
        replica.passTime(3 * ELECTION_NANOS);
        assertThat(votes(replica, at(3, 9))).isFalse();
        assertThat(votes(replica, at(4, 2))).isFalse();
        assertThat(votes(replica, at(4, 3))).isTrue();
    }

    @Test
    void replicaThatHasHeardOnlyAHeartbeatWaitsForThatLeader() {
        CoreProbe replica = CoreProbe.follower(3, 4, 3);
        replica.event(new Event.DirectoryCleared(id(1).node()));
        replica.receive(2, new Heartbeat(4, 0, 1));
        replica.passTime(3 * ELECTION_NANOS);
        assertThat(votes(replica, at(4, 3))).isFalse();

        replica.append(2, 4, at(4, 3), List.of(), 3);
        replica.passTime(3 * ELECTION_NANOS);
        assertThat(votes(replica, at(4, 3))).isTrue();
    }

    @Test
    void restartBeforeTheReplicaHasCaughtUpDoesNotEndTheAbstention() {
        HostIdentity boot =
                new HostIdentity(new ClusterId("c"), id(2).node(), new UUID(1, 1), 1, 1);
        assertThat(boot.next(2).wasClearedRecently()).isFalse();
        boot = boot.afterClearing(new Fault(Fault.Code.LOG_REVERTED, "old"));
        for (int i = 1; i < HostIdentity.REMEMBERED; i++) {
            boot = boot.next(i);
            assertThat(boot.wasClearedRecently()).isTrue();
        }
        assertThat(boot.next(99).wasClearedRecently()).isFalse();
    }

    private static boolean votes(CoreProbe replica, LogPosition candidateLast) {
        replica.receive(3, new RequestVote(5, candidateLast, true));
        replica.syncAll();
        return replica.sentTo(3, VoteReply.class).stream().anyMatch(VoteReply::granted);
    }

    @Test
    void peerThatAcceptedOneClearedCopyAcceptsTheNextClearedOne() {
        HostIdentity first =
                new HostIdentity(new ClusterId("c"), id(2).node(), new UUID(1, 1), 1, 1);
        HostIdentity seen = first.afterClearing(new Fault(Fault.Code.LOG_REVERTED, "old")).next(2);
        assertThat(seen.wasClearedRecently()).isTrue();
        HostIdentity restarted = seen.next(3).next(4);
        assertThat(restarted.wasClearedSince(seen)).isFalse();

        HostIdentity refused = first.next(5);
        HostIdentity cleared = refused.afterClearing(refused.conflictWith(restarted)).next(6);
        assertThat(cleared.conflictWith(restarted)).isNull();
        assertThat(cleared.wasClearedSince(restarted)).isTrue();
    }
}
