package dev.lockstep.raft.admin.v1;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.api.FaultInfo;
import dev.lockstep.raft.admin.api.GroupDetail;
import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.PeerInfo;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Node n3 is to be reset. At the start, n1 leads in term 2 and has 10 entries. */
class ResetQuorumTest {
    private static final GroupInfo LEADER = report("n1", 2, "n1", 10);
    private static final GroupInfo FOLLOWER = report("n2", 2, "n1", 10);
    private static final PeerInfo SYNCED = peer("n2", true, true, 10);

    @Test
    void leaderAndSyncedFollowerAreAQuorumOfThreeButNotOfFour() {
        assertThat(round(3, LEADER, FOLLOWER, SYNCED).problem()).isNull();

        ResetQuorum ofFour = round(4, LEADER, FOLLOWER, SYNCED);
        assertThat(ofFour.problem()).contains("needs 3", "has 2; add a voter");
        assertThat(ofFour.mayCatchUp()).isFalse();
    }

    @Test
    void changeOfLeaderIsNotReportedAsALostQuorum() {
        ResetQuorum round = round(3, report("n1", 3, "n3", 11), report("n2", 3, "n3", 11), SYNCED);

        assertThat(round.problem()).isEqualTo(ResetQuorum.CHANGING);
        assertThat(round.mayCatchUp()).isFalse();
    }

    @Test
    void voterThatHasNotHeardFromTheLeaderIsAwaitedButNotCounted() {
        for (GroupInfo late : List.of(report("n2", 1, "n1", 10), report("n2", 2, null, 10))) {
            ResetQuorum round = round(3, LEADER, late, SYNCED);

            assertThat(round.problem()).contains("has 1: n2 does not follow n1");
            assertThat(round.mayCatchUp()).isTrue();
        }
    }

    @Test
    void copyCountsOnlyIfBothTheVoterAndTheLeaderReportIt() {
        for (ResetQuorum round :
                List.of(
                        round(3, report("n1", 2, "n1", 9), FOLLOWER, SYNCED),
                        round(3, LEADER, report("n2", 2, "n1", 9), SYNCED),
                        round(3, LEADER, FOLLOWER, peer("n2", true, true, 9)),
                        round(3, LEADER, FOLLOWER, peer("n2", true, false, 10)),
                        round(3, LEADER, FOLLOWER, peer("n2", false, true, 10)),
                        round(3, LEADER, FOLLOWER, peer("n3", true, true, 10)))) {
            assertThat(round.problem()).contains("lag");
            assertThat(round.mayCatchUp()).isTrue();
        }
    }

    @Test
    void unhealthyVoterIsRefusedWithoutWaiting() {
        FaultInfo fault = new FaultInfo("AMNESIA", "g", "", "", true, 0, 1);
        ResetQuorum faulty = round(3, LEADER, follower(members(1), fault), SYNCED);
        ResetQuorum reconfigured = round(3, LEADER, follower(members(2), null), SYNCED);
        ResetQuorum silent = new ResetQuorum(LEADER, 3);
        add(silent, LEADER, List.of(SYNCED));
        silent.add("n2", CompletableFuture.failedFuture(new IOException("refused"))).join();

        assertThat(faulty.problem()).contains("n2 reports AMNESIA");
        assertThat(reconfigured.problem()).contains("n2 knows other members");
        assertThat(silent.problem()).contains("n2 cannot be asked", "refused");
        assertThat(List.of(faulty, reconfigured, silent)).noneMatch(ResetQuorum::mayCatchUp);
    }

    private static ResetQuorum round(
            int voters, GroupInfo leader, GroupInfo follower, PeerInfo replicated) {
        ResetQuorum round = new ResetQuorum(LEADER, voters);
        add(round, leader, List.of(replicated));
        add(round, follower, List.of());
        return round;
    }

    private static void add(ResetQuorum round, GroupInfo voter, List<PeerInfo> peers) {
        GroupDetail detail = new GroupDetail(voter, peers, List.of());
        round.add(voter.node(), CompletableFuture.completedFuture(detail)).join();
    }

    private static GroupInfo report(String node, long term, String leader, long index) {
        String role = node.equals(leader) ? "LEADER" : "FOLLOWER";
        return new GroupInfo(
                "g", node, role, term, leader, index, index, index, 0, members(1), null);
    }

    private static GroupInfo follower(Members members, FaultInfo fault) {
        return new GroupInfo("g", "n2", "FOLLOWER", 2, "n1", 10, 10, 10, 0, members, fault);
    }

    private static Members members(long index) {
        return new Members(
                index, true, List.of("n1", "n2", "n3"), List.of(), List.of(), List.of(), List.of());
    }

    private static PeerInfo peer(String node, boolean voter, boolean reachable, long match) {
        return new PeerInfo(node, voter, reachable, "", match, 0, 0, true, 1, false);
    }
}
