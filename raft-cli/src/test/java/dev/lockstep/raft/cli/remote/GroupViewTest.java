package dev.lockstep.raft.cli.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.admin.api.GroupDetail;
import dev.lockstep.raft.admin.api.GroupInfo;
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
        PeerInfo replaced = new PeerInfo("n2", false, false, "REPLICATING", 9, 0, 0, false, 1);
        PeerInfo current = new PeerInfo("n2", false, true, "PROBING", 0, 9, 0, false, 0);
        GroupInfo status = leaderless("LEADER").detail().status();
        for (var peers : List.of(List.of(replaced, current), List.of(current, replaced))) {
            GroupView view = new GroupView(new GroupDetail(status, peers, List.of()));
            assertThat(view.peer("n2")).contains(current);
        }
    }

    private static GroupView leaderless(String role) {
        GroupInfo status = new GroupInfo("g", "n1", role, 0, null, 0, 0, 0, 0, null, null);
        return new GroupView(new GroupDetail(status, List.of(), List.of()));
    }
}
