package dev.lockstep.raft.admin.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.api.PeerInfo;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.PeerProgress.Stage;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SnapshotTransfer;
import dev.lockstep.raft.node.GroupReport;
import dev.lockstep.raft.node.GroupStatus;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

class DescriptionsTest {
    private static final ReplicaId A = new ReplicaId(NodeId.of("a"), new UUID(0, 1));
    private static final ReplicaId B = new ReplicaId(NodeId.of("b"), new UUID(0, 2));

    @Test
    void peerIsCaughtUpOnlyIfItsLagIsKnownToBeShort() {
        assertThat(Descriptions.isCaughtUp(peer(Stage.REPLICATING, 9, 5))).isTrue();
        assertThat(
                        List.of(
                                peer(Stage.REPLICATING, 9, 1000),
                                peer(Stage.REPLICATING, PeerProgress.UNKNOWN, 5),
                                peer(Stage.PROBING, 9, 5),
                                peer(Stage.SNAPSHOT, 9, 5)))
                .noneMatch(Descriptions::isCaughtUp);
    }

    @Test
    void lagOfAProbedPeerIsKnownOnlyWhileItResponds() {
        LongFunction<PeerInfo> silentFor =
                nanos ->
                        Descriptions.peer(
                                new PeerProgress(
                                        B,
                                        true,
                                        true,
                                        9,
                                        10,
                                        0,
                                        0,
                                        0,
                                        0,
                                        0,
                                        Stage.PROBING,
                                        nanos,
                                        0),
                                List.of());
        assertThat(silentFor.apply(0)).matches(peer -> !peer.lagUnknown() && peer.caughtUp());
        assertThat(silentFor.apply(2_000_000_000L))
                .matches(peer -> peer.lagUnknown() && !peer.caughtUp());
    }

    @Test
    void progressFollowsTheSnapshotAndThenTheLog() {
        List<SnapshotTransfer> transfers =
                List.of(new SnapshotTransfer(A.node(), B.node(), 9, 1, 4));
        assertThat(Descriptions.peer(peer(Stage.SNAPSHOT, 9, 5), transfers).progress())
                .isEqualTo(0.25);
        assertThat(Descriptions.peer(peer(Stage.REPLICATING, 9, 5), transfers).progress())
                .isEqualTo(0.5);
    }

    @Test
    void newReplicaDoesNotCountForTheWipedVoterOnItsNode() {
        ReplicaId wiped = new ReplicaId(B.node(), new UUID(0, 3));
        assertThat(caughtUp(new Membership(List.of(A), List.of(A, wiped), List.of(B)))).isEmpty();
        assertThat(caughtUp(Membership.ofVoters(List.of(A, B)))).containsExactly("b");
    }

    private static Set<String> caughtUp(Membership members) {
        GroupStatus status =
                new GroupStatus(
                        A.node(),
                        Role.LEADER,
                        1,
                        A.node(),
                        1000,
                        500,
                        500,
                        new Configuration(1, members, true),
                        false,
                        null,
                        null,
                        null,
                        0,
                        new GroupStatus.Backlog(0, 0, 0, 0));
        return NodeReporter.state(
                        new GroupReport(status, List.of(peer(Stage.REPLICATING, 9, 5))),
                        true,
                        false)
                .caughtUp();
    }

    private static PeerProgress peer(Stage stage, long lagBytes, long lagMillis) {
        return new PeerProgress(
                B, true, true, 500, 501, 500, lagBytes, lagMillis, 0, 0, stage, 0, 0);
    }
}
