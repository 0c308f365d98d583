package dev.lockstep.raft.cli.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.admin.api.FaultInfo;
import dev.lockstep.raft.admin.api.GroupDetail;
import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.PeerInfo;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupViewTest {
    @Test
    void pendingGroupIsNotBlamedOnVotersThatAreDown() {
        assertThatThrownBy(leaderless("FOUNDING")::members)
                .hasMessageContaining("pending")
                .hasMessageNotContaining("down");
        assertThatThrownBy(leaderless("FOLLOWER")::leader)
                .hasMessageContaining("voters that are down");
    }

    @Test
    void replacedIncarnationDoesNotStandForItsNode() {
        PeerInfo replaced =
                new PeerInfo("n2", false, false, "REPLICATING", 9, 0, 0, false, 1, true);
        PeerInfo current = new PeerInfo("n2", false, true, "PROBING", 0, 9, 0, false, 0, true);
        GroupInfo status = leaderless("LEADER").detail().status();
        for (var peers : List.of(List.of(replaced, current), List.of(current, replaced))) {
            GroupView view = new GroupView(new GroupDetail(status, peers, List.of()));
            assertThat(view.peer("n2")).contains(current);
        }
    }

    @Test
    void wipedReplicaWithASnapshotIsNotTakenForTheMember() {
        GroupView asVoter = ledWith(members(7, List.of("n1", "n2", "n3"), List.of()));
        assertThat(asVoter.takesPart(wipedWithConfiguration(3))).isFalse();
        assertThat(asVoter.lacksData(wipedWithConfiguration(3))).isTrue();

        GroupView asLearner = ledWith(members(7, List.of("n1", "n2"), List.of("n3")));
        assertThat(asLearner.takesPart(wipedWithConfiguration(7))).isFalse();
    }

    @Test
    void replacedReplicaTakesPartBeforeItKnowsOfItsReplacement() {
        GroupView view = ledWith(members(7, List.of("n1", "n2"), List.of("n3")));
        assertThat(view.takesPart(wipedWithConfiguration(3))).isTrue();
    }

    private static Members members(long index, List<String> voters, List<String> learners) {
        return new Members(index, true, voters, List.of(), learners, List.of(), List.of());
    }

    private static GroupView ledWith(Members members) {
        GroupInfo status = new GroupInfo("g", "n1", "LEADER", 2, "n1", 9, 9, 9, 9, members, null);
        return new GroupView(new GroupDetail(status, List.of(), List.of()));
    }

    private static GroupInfo wipedWithConfiguration(long index) {
        Members known = members(index, List.of("n1", "n2", "n3"), List.of());
        FaultInfo amnesia = new FaultInfo("AMNESIA", "g", "", "", true, 0, 1);
        return new GroupInfo("g", "n3", "FOLLOWER", 2, "n1", 9, 9, 9, 9, known, amnesia);
    }

    private static GroupView leaderless(String role) {
        GroupInfo status = new GroupInfo("g", "n1", role, 0, null, 0, 0, 0, 0, null, null);
        return new GroupView(new GroupDetail(status, List.of(), List.of()));
    }
}
