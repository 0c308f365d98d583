package dev.lockstep.raft.shards;

import static dev.lockstep.raft.shards.SimulatedHosts.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.PeerProgress.Stage;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.GroupManager;
import dev.lockstep.raft.node.RaftHost;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The steps of the leader n1. The hosts n1 to n5 are up and listed, n6 is not listed. */
class MoveRulesTest {
    private static final long TIMEOUT_MILLIS = 1000;
    private static final long TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
    private static HostView view;
    private static Layout layout;

    @BeforeAll
    static void startHosts() {
        RaftHost host = new SimulatedHosts(1, 1).found(6).host("n1");
        view =
                new HostView(
                        host, host.manage("test", new GroupManager() {}), new ShardNames("s", 1));
        List<Layout.Host> listed = Nodes.parse(nodes(1, 5)).stream().map(view::describe).toList();
        layout = Planner.first(1, 3, listed, new UUID(0, 1));
    }

    /** A member is a host's number, followed by its trouble if it has any. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    # voters        | learners      | wanted | step
                    1 2 3           |               | 1 2 3  | done
                    1 2 3           |               | 1 2 4  | QUEUED
                    1 2 3           |               | 1 2 6  | DISK_LOST
                    1 2 3           |               | 1 4 7  | HOST_DOWN
                    1 2 3           | 4             | 1 2 3  | REMOVE n4
                    1 2 3           | 4             | 1 2 4  | PROMOTE n4, REMOVE n3
                    1 2 3           | 6             | 1 2 6  | DISK_LOST
                    1 2 3           | 4:lagging     | 1 2 4  | COPYING
                    1 2 3           | 4:CATCHING_UP | 1 2 4  | COPYING, probe
                    1 2 3           | 4:COMPARING   | 1 2 4  | COPYING
                    1 2 3           | 4:DIFFERS     | 2 3 4  | REFUSED
                    1 2 3           | 4:DIFFERS     | 1 2 3  | REMOVE n4
                    1 2 3           | 4:stalled     | 1 2 4  | COPYING
                    1 2 3           | 4:snapshot    | 1 2 4  | COPYING
                    1 2 3           | 4:unreachable | 1 2 4  | COPYING
                    1 2 3           | 4:silent      | 1 2 4  | COPYING, probe
                    1 2             | 4             | 1 3 4  | PROMOTE n4
                    1               | 2             | 2      | PROMOTE n2
                    1 2 3:silent    | 4             | 1 4 5  | PROMOTE n4, REMOVE n3
                    1 2 3           | 4             | 3 4 5  | PROMOTE n4, REMOVE n2
                    1 2 3           | 4             | 2 3 4  | transfer to n3
                    1 2 3:lagging   | 4             | 2 3 4  | transfer to n2
                    1 2 3 4         |               | 1 2 3  | REMOVE n4
                    1 2 3:lagging 4 |               | 1 2 3  | COPYING
                    1 2 3:silent 4  |               | 1 2 3  | COPYING, probe
                    1 2:silent 3    |               | 1 2 4  | COPYING
                    1 2 3:replaced  |               | 1 2 3  | COPYING
                    1 2 3:lost      |               | 1 2 3  | REPLACE n3
                    1 2 6:lost      |               | 1 2 6  | DISK_LOST
                    1 2 3           | 4:lost        | 1 2 4  | REPLACE n4
                    """)
    void nextStep(String voters, String learners, String wanted, String expected) {
        List<PeerProgress> progress = new ArrayList<>();
        // Every host offers a replica of the directory, and none offers one of the shard.
        int shard = (voters + learners).matches(".*(lost|replaced).*") ? -1 : 0;
        Membership members =
                new Membership(replicas(voters, progress), List.of(), replicas(learners, progress));
        List<NodeId> goal = Stream.of(wanted.split(" ")).map(n -> NodeId.of("n" + n)).toList();

        Map<NodeId, PromotionWait> waits = new HashMap<>();
        for (PromotionWait wait : PromotionWait.values()) {
            if (("4:" + wait).equals(learners)) {
                waits.put(NodeId.of("n4"), wait);
            }
        }

        MoveRules.Step step =
                new MoveRules(
                                NodeId.of("n1"),
                                new Configuration(9, members, true),
                                progress,
                                waits,
                                new MoveRules.Goal(shard, layout, goal, List.of(), NodeId.of("n3")),
                                view,
                                TIMEOUT_NANOS)
                        .next(true);

        assertThat(describe(step)).isEqualTo(expected);
    }

    private static List<ReplicaId> replicas(String members, List<PeerProgress> progress) {
        List<ReplicaId> replicas = new ArrayList<>();
        for (String member : members == null ? new String[0] : members.split(" ", -1)) {
            NodeId node = NodeId.of("n" + member.charAt(0));
            boolean isOld = member.endsWith("lost") || member.endsWith("replaced");
            ReplicaId id = new ReplicaId(node, isOld ? new UUID(0, 1) : view.of(node).directory());
            replicas.add(id);
            progress.add(
                    new PeerProgress(
                            id,
                            false,
                            !member.endsWith("unreachable"),
                            9,
                            10,
                            0,
                            0,
                            member.endsWith("lagging") ? TIMEOUT_MILLIS : 0,
                            0,
                            0,
                            member.endsWith("snapshot") ? Stage.SNAPSHOT : Stage.REPLICATING,
                            member.endsWith("silent") || member.endsWith("lost")
                                    ? TIMEOUT_NANOS
                                    : 0,
                            member.endsWith("stalled") ? TIMEOUT_MILLIS : 0));
        }
        return replicas;
    }

    private static String describe(MoveRules.Step step) {
        if (step instanceof MoveRules.Change change) {
            assertThat(change.change().expected()).isEqualTo(9);
            return String.join(
                    ", ", change.change().steps().stream().map(String::valueOf).toList());
        }
        if (step instanceof MoveRules.Wait wait) {
            return wait.reason() + (wait.probes() ? ", probe" : "");
        }
        return step instanceof MoveRules.Transfer transfer
                ? "transfer to " + transfer.to()
                : "done";
    }
}
