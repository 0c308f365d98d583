package dev.lockstep.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PipelinedOrderTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void proposalsSucceedInOrderAcrossTransfers(boolean inSession) {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            ReplicatedGroup<Sum> group = cluster.open("g", Sum::new);
            RaftGroup replica = group.on("n1");
            Function<Payload, CompletableFuture<Payload>> propose =
                    inSession ? cluster.join(replica.openSession())::propose : replica::propose;
            long sum = 0;
            for (String target : List.of("n2", "n3", "n1", "n3", "n2", "n1")) {
                RaftGroup leader = group.onLeader();
                List<CompletableFuture<Payload>> sums = new ArrayList<>();
                CompletableFuture<NodeId> transfer = null;
                for (int i = 0; i < 100; i++) {
                    sums.add(propose.apply(Payload.of(1L)));
                    cluster.pass(Duration.ofNanos(150_000));
                    if (i == 10) {
                        transfer = leader.transferLeadership(NodeId.of(target));
                    }
                }
                assertThat(cluster.join(transfer)).isEqualTo(NodeId.of(target));
                for (CompletableFuture<Payload> each : sums) {
                    assertThat(cluster.join(each).asLong()).isEqualTo(++sum);
                }
            }
        }
    }
}
