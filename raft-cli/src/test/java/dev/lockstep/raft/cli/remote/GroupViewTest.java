package dev.lockstep.raft.cli.remote;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.admin.api.GroupDetail;
import dev.lockstep.raft.admin.api.GroupInfo;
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

    private static GroupView leaderless(String role) {
        GroupInfo status = new GroupInfo("g", "n1", role, 0, null, 0, 0, 0, 0, null, null);
        return new GroupView(new GroupDetail(status, List.of(), List.of()));
    }
}
