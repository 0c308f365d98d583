package dev.lockstep.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class CounterTest {
    @RaftClusterTest(nodes = 3)
    void countSurvivesLeaderFailure(RaftCluster cluster) {
        ReplicatedGroup<Counter> counter = cluster.open("counter", Counter::new);
        add(counter.onLeader(), 5);
        cluster.kill(counter.leader());
        assertThat(add(counter.onLeader(), 2)).isEqualTo(7);
        counter.assertSameState(machine -> machine.query(Payload.EMPTY));
    }

    @RaftClusterTest(nodes = 3)
    void countSurvivesFullRestart(RaftCluster cluster) {
        ReplicatedGroup<Counter> counter = cluster.open("counter", Counter::new);
        add(counter.on("n1"), 5);
        cluster.nodes().forEach(cluster::kill);
        cluster.nodes().forEach(cluster::start);
        assertThat(add(counter.on("n2"), 2)).isEqualTo(7);
    }

    @RaftClusterTest(nodes = 3, simulated = true)
    void everyNodeAcceptsWrites(RaftCluster cluster) {
        ReplicatedGroup<Counter> counter = cluster.open("counter", Counter::new);
        for (int round = 0; round < 10; round++) {
            for (String node : cluster.nodes()) {
                counter.on(node).propose(Payload.of(1)).join();
            }
        }
        for (String node : cluster.nodes()) {
            RaftGroup replica = counter.on(node);
            assertThat(replica.read(Payload.EMPTY).join().asLong()).isEqualTo(30);
        }
    }

    @RaftClusterTest(nodes = 3, simulated = true)
    void lostQuorumIsDescribedAndPasses(RaftCluster cluster) {
        RaftGroup n1 = cluster.open("counter", Counter::new).on("n1");
        assertThat(n1.propose(Payload.of(1)).handle(Counter::describe).join()).isEqualTo("1");
        cluster.kill("n2");
        cluster.kill("n3");
        assertThat(n1.read(Payload.EMPTY).handle(Counter::describe).join())
                .startsWith("an unknown count: ");
        cluster.start("n2");
        assertThat(n1.read(Payload.EMPTY).handle(Counter::describe).join()).isEqualTo("1");
    }

    @Test
    void exampleStaysWithinItsLineLimit() throws IOException {
        Path source = Path.of("src/main/java/dev/lockstep/examples/counter/Counter.java");
        assertThat(Files.readAllLines(source)).hasSizeLessThanOrEqualTo(65);
    }

    /** Uses a session, because an election leaves the outcome of a plain proposal unknown. */
    private static long add(RaftGroup replica, long amount) {
        try (RaftSession session = replica.openSession().join()) {
            return session.propose(Payload.of(amount)).join().asLong();
        }
    }
}
