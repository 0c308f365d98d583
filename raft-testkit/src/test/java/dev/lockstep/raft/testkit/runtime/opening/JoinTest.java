package dev.lockstep.raft.testkit.runtime.opening;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.machines.Sum;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks, among other things, that {@code join} retries until the node is a member. */
class JoinTest {
    private final RaftCluster cluster = RaftCluster.simulated(1, 1);

    @AfterEach
    void close() {
        cluster.close();
    }

    private RaftGroup openInitialVoter() {
        return cluster.host("n1").open("sum", List.of(NodeId.of("n1")), new Sum());
    }

    private RaftGroup join(String node) {
        return cluster.host(node).join("sum", new Sum());
    }

    private void awaitVoters(RaftGroup group, int count) {
        cluster.waitUntil(
                count + " voters",
                () ->
                        group.members() != null
                                && group.members().committed()
                                && group.members().membership().voters().size() == count);
    }

    @Test
    void nodesJoinTogetherLongBeforeALeaderIsUpEvenIfOneMissedItsRemoval() {
        RaftGroup initialVoter = openInitialVoter();
        cluster.join(initialVoter.awaitReady());
        join(cluster.add());
        awaitVoters(join(cluster.add()), 3);
        cluster.stop("n3");
        cluster.join(
                initialVoter.changeMembers(
                        MembershipChange.builder().remove("n2").remove("n3").build()));
        cluster.stop("n2");
        cluster.stop("n1");
        cluster.start("n2");
        cluster.start("n3");
        List.of("n2", "n3", cluster.add()).forEach(this::join);
        cluster.pass(Duration.ofSeconds(25));
        cluster.start("n1");
        awaitVoters(openInitialVoter(), 4);
    }

    @Test
    void nodeFindsALeaderThatIsNotAnInitialVoter() {
        RaftGroup initialVoter = openInitialVoter();
        cluster.join(initialVoter.awaitReady());
        awaitVoters(join(cluster.add()), 2);
        cluster.join(initialVoter.transferLeadership(NodeId.of("n2")));
        awaitVoters(join(cluster.add()), 3);
    }

    @Test
    void memberThatIsRemovedAfterARestartStaysRemoved() {
        RaftGroup initialVoter = openInitialVoter();
        cluster.join(initialVoter.awaitReady());
        join(cluster.add());
        awaitVoters(join(cluster.add()), 3);
        cluster.stop("n3");
        cluster.start("n3");
        cluster.join(join("n3").awaitReady());
        cluster.join(initialVoter.changeMembers(MembershipChange.builder().remove("n3").build()));
        cluster.pass(Duration.ofSeconds(15));
        assertThat(initialVoter.members().membership().on(NodeId.of("n3"))).isNull();
    }
}
