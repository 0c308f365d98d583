package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.AppendRejected;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.ReplicaId;
import org.junit.jupiter.api.Test;

/** A leader's report on its peers. */
class PeerReportTest {

    private static final int ENTRY = Entry.OVERHEAD_BYTES + 8;

    private final CoreProbe n1 = CoreProbe.follower(3, 1, 1, 1, 1);

    private PeerProgress of(ReplicaId peer, long nowNanos) {
        return n1.core.peers(nowNanos).stream()
                .filter(each -> each.replica().equals(peer))
                .findAny()
                .orElseThrow();
    }

    private void leadAndPropose() {
        n1.elect();
        n1.receive(2, new AppendAccepted(n1.core.term(), 4, 0));
        for (int i = 0; i < 2; i++) {
            n1.propose(i);
            n1.syncAll();
        }
    }

    @Test
    void nonLeaderReportsNoPeers() {
        assertThat(n1.core.peers(0)).isEmpty();
        assertThat(n1.core.uncommittedBytes()).isZero();
    }

    @Test
    void inFlightAndLaggingEntriesAreCounted() {
        leadAndPropose();

        PeerProgress n2 = of(id(2), 0);
        assertThat(n2.stage()).isEqualTo(PeerProgress.Stage.REPLICATING);
        assertThat(n2.voter()).isTrue();
        assertThat(n2.reachable()).isTrue();
        assertThat(n2.match()).isEqualTo(4);
        assertThat(n2.next()).isEqualTo(7);
        assertThat(n2.lagEntries()).isEqualTo(2);
        assertThat(n2.lagBytes()).isEqualTo(2L * ENTRY);
        assertThat(n2.inFlightMessages()).isEqualTo(2);
        assertThat(n2.inFlightBytes()).isEqualTo(2L * ENTRY);
        assertThat(n1.core.uncommittedBytes()).isEqualTo(2L * ENTRY);

        n1.receive(2, new AppendAccepted(n1.core.term(), 6, 77));
        n2 = of(id(2), 0);
        assertThat(n2.lagEntries()).isZero();
        assertThat(n2.lagBytes()).isZero();
        assertThat(n2.lagMillis()).isZero();
        assertThat(n2.inFlightMessages()).isZero();
        assertThat(n2.inFlightBytes()).isZero();
        assertThat(n2.stalledMillis()).isEqualTo(77);
        assertThat(n1.core.uncommittedBytes()).isZero();
    }

    @Test
    void lagOfADownPeerCountsFromTheElection() {
        leadAndPropose();
        n1.event(new Event.Disconnected(id(3).node()));
        assertThat(of(id(3), 0).lagEntries()).isEqualTo(3);
        n1.propose(2);
        n1.syncAll();
        assertThat(of(id(3), 0).lagEntries()).isEqualTo(4);
    }

    @Test
    void unresponsivePeerIsProbingAndItsLagBeyondTheCacheIsUnknownInBytes() {
        leadAndPropose();
        n1.receive(3, new AppendRejected(n1.core.term(), 3, LogPosition.ZERO));
        n1.event(new Event.Disconnected(id(3).node()));

        PeerProgress n3 = of(id(3), 0);
        assertThat(n3.stage()).isEqualTo(PeerProgress.Stage.PROBING);
        assertThat(n3.reachable()).isFalse();
        assertThat(n3.match()).isZero();
        assertThat(n3.lagEntries()).isEqualTo(6);
        assertThat(n3.lagBytes()).isEqualTo(PeerProgress.UNKNOWN);
        long minute = of(id(3), 60_000_000_000L).lagMillis();
        assertThat(minute).as("since the oldest entry in memory").isBetween(50_000L, 60_000L);
        assertThat(of(id(3), 61_000_000_000L).lagMillis()).isEqualTo(minute + 1_000);
    }

    @Test
    void silenceIsCountedFromTheLastMessage() {
        leadAndPropose();
        n1.passTime(5_000_000);
        n1.receive(2, new AppendAccepted(n1.core.term(), 6, 0));
        long now = of(id(3), Long.MAX_VALUE / 2).silentNanos();
        long less = of(id(2), Long.MAX_VALUE / 2).silentNanos();

        assertThat(now - less).isEqualTo(5_000_000);
        assertThat(of(id(2), 0).silentNanos()).isZero(); // a time before the last message
    }

    @Test
    void peerThatNeedsCompactedEntriesIsInTheSnapshotStage() {
        CoreProbe compacted = CoreProbe.compacted(10, 12);
        compacted.elect();
        AppendEntries probe = compacted.sentTo(2, AppendEntries.class).get(0);
        compacted.receive(
                2,
                new AppendRejected(
                        compacted.core.term(), probe.previous().index(), LogPosition.ZERO));

        PeerProgress n2 =
                compacted.core.peers(0).stream()
                        .filter(each -> each.replica().equals(id(2)))
                        .findAny()
                        .orElseThrow();
        assertThat(n2.stage()).isEqualTo(PeerProgress.Stage.SNAPSHOT);
        assertThat(compacted.core.snapshotIndex()).isEqualTo(10);
    }
}
