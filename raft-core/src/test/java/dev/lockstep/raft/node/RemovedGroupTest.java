package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.StoredReplica;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Removal of a group from a host while the host and the group's other members run. */
@Timeout(120)
class RemovedGroupTest {
    private static final String GROUP = ThreeHosts.GROUP.name();
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofMillis(500))
                    .proposalTimeout(Duration.ofSeconds(20))
                    .build();

    private final ThreeHosts cluster = new ThreeHosts(OPTIONS);

    @AfterEach
    void stopAll() throws IOException {
        cluster.close();
    }

    @Test
    void formerMemberCanBeRemovedAndRejoinWithANewIncarnation() throws Exception {
        cluster.options(ThreeHosts.stableLeader(OPTIONS).build()).startAll(SumMachine::new);
        cluster.add("n1", 3);
        RaftGroup leader = cluster.on(cluster.leader());
        String other = cluster.follower();
        RaftHost host = cluster.host(other);
        RaftGroup gone = cluster.on(other);
        assertThatThrownBy(() -> get(host.remove(GROUP)))
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("close it first");
        get(leader.changeMembers(MembershipChange.builder().remove(other).build()));
        await().until(() -> gone.members().membership().on(NodeId.of(other)) == null);
        assertThat(host.unopened()).isEmpty();
        gone.close();
        get(host.remove(GROUP));
        assertThat(host.unopened()).isEmpty();
        assertThat(cluster.disk(other).snapshots.list(ThreeHosts.GROUP)).isEmpty();

        SumMachine again = new SumMachine();
        String leaderNode = leader.status().node().value();
        Set<ReplicaId> before = cluster.network.heardBy(leaderNode);
        cluster.open(other, again);
        // Until it hears from the new replica, the leader would add the removed one again.
        await().until(() -> !before.containsAll(cluster.network.heardBy(leaderNode)));
        await().until(() -> get(leader.report()).peers().size() == 1);
        get(leader.changeMembers(MembershipChange.builder().addVoter(other).build()));
        assertThat(cluster.sumOn(other)).isEqualTo(3);
        await().until(() -> cluster.on(other).status().fault() == null);
    }

    @Test
    void memberIsRemovedOnlyWhenForcedAndThenIsNoLongerRecognized() throws Exception {
        cluster.options(ThreeHosts.stableLeader(OPTIONS).build());
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 3);
        String other = cluster.follower();
        RaftHost host = cluster.host(other);
        cluster.on(other).close();
        assertThatThrownBy(() -> get(host.remove(GROUP)))
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("is a member of it");
        assertThat(host.unopened())
                .extracting(StoredReplica::group)
                .as("the replica is unchanged")
                .containsExactly(ThreeHosts.GROUP);
        get(host.removeThoughMember(GROUP));
        assertThat(host.unopened()).isEmpty();
        cluster.open(other, new SumMachine());
        await().until(() -> cluster.on(other).status().fault() != null);
        assertThat(cluster.on(other).status().fault().code()).isEqualTo(Fault.Code.AMNESIA);
        cluster.add(cluster.leader(), 1);
    }

    /** Otherwise three hosts that have removed a group could bootstrap another of the same name. */
    @Test
    void groupRemovedFromAllHostsIsNotBootstrappedAgain() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 1);
        for (String node : ThreeHosts.NODES) {
            cluster.on(node).close();
            get(cluster.host(node).removeThoughMember(GROUP));
        }
        for (String node : ThreeHosts.NODES) {
            cluster.open(node, new SumMachine());
        }
        for (String node : ThreeHosts.NODES) {
            await().until(() -> cluster.on(node).status().fault() != null);
        }
        CompletableFuture<NodeId> leader = cluster.on("n1").awaitLeader();
        RaftGroup next =
                cluster.host("n1").open("next", List.of(NodeId.of("n1")), new SumMachine());
        get(next.propose(Payload.of(1)));
        assertThat(leader).isNotDone();
        assertThat(cluster.on("n1").members()).isNull();
    }

    @Test
    @Tag("slow")
    void removalFailsAsNotDoneWhileTheStateMachineHangs() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch free = new CountDownLatch(1);
        SumMachine hanging =
                new SumMachine() {
                    @Override
                    public Payload apply(Command command) {
                        begun.countDown();
                        try {
                            free.await();
                        } catch (InterruptedException e) {
                            throw new IllegalStateException(e);
                        }
                        return super.apply(command);
                    }
                };
        RaftGroup group = host.open("alone", List.of(NodeId.of("n1")), hanging);
        CompletableFuture<Payload> unusedResponse = group.propose(Payload.of(1));
        begun.await();
        cluster.shortenProposalTimeout("n1");
        group.close();
        assertThatThrownBy(() -> get(host.removeThoughMember("alone")))
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("still running");
        await().until(() -> host.group("alone") == null);
        assertThat(host.unopened()).hasSize(1);
        cluster.restoreProposalTimeout("n1");
        free.countDown();
        get(host.removeThoughMember("alone"));
        assertThat(host.unopened()).isEmpty();
    }

    /**
     * Otherwise a host that keeps opening and closing groups would fill its memory with their
     * names.
     */
    @Test
    void hostRetainsNoStateOfClosedGroups() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        for (int i = 0; i < 20; i++) {
            String name = "g" + i;
            RaftGroup group = host.open(name, List.of(NodeId.of("n1")), new SumMachine());
            Payload unusedResponse = get(group.propose(Payload.of(1)));
            group.close();
            if (i % 2 == 0) {
                get(host.removeThoughMember(name));
            }
        }
        Object remembered = field(host.runtime, "placement");
        await().until(() -> ((Map<?, ?>) field(remembered, "assignments")).isEmpty());
    }

    private static Object field(Object of, String name) throws ReflectiveOperationException {
        Field field = of.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(of);
    }
}
