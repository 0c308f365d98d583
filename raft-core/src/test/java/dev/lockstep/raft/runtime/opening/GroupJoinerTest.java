package dev.lockstep.raft.runtime.opening;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.monitor.GroupView;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GroupJoinerTest {
    private static final NodeId SELF = NodeId.of("n2");
    private static final Fault CORRUPTION = new Fault(Fault.Code.LOG_CORRUPT, "a block is corrupt");

    private final GroupView view = new GroupView();

    private static Configuration of(String... voters) {
        return new Configuration(
                1,
                Membership.ofVoters(
                        List.of(voters).stream()
                                .map(node -> new ReplicaId(NodeId.of(node), new UUID(0, 1)))
                                .toList()),
                true);
    }

    @Test
    void nonMemberRetries() {
        assertThat(GroupJoiner.isFinished(view, SELF)).isFalse();
        view.configurationChanged(of("n1"));
        assertThat(GroupJoiner.isFinished(view, SELF)).isFalse();
    }

    @Test
    void memberUnderRepairHasJoinedOnceItKnowsALeader() {
        view.configurationChanged(of("n1", "n2"));
        view.warned(CORRUPTION);
        assertThat(GroupJoiner.isFinished(view, SELF)).as("before a leader serves it").isFalse();
        view.roleChanged(Role.FOLLOWER, 1, new ReplicaId(NodeId.of("n1"), new UUID(0, 1)));
        assertThat(GroupJoiner.isFinished(view, SELF)).isTrue();
    }

    @Test
    void haltedReplicaNeverJoins() {
        view.halted(CORRUPTION, 1);
        assertThat(GroupJoiner.isFinished(view, SELF)).isTrue();
    }
}
