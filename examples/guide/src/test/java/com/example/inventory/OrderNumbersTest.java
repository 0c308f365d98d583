package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import com.example.inventory.OrderNumbers.Assign;
import com.example.inventory.OrderNumbers.Highest;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class OrderNumbersTest {
    private final RaftCluster cluster = RaftCluster.simulated(3, 1);
    private final ReplicatedGroup<OrderNumbers> numbers =
            cluster.open("numbers", OrderNumbers::new);

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void numberOfDeposedLeaderIsRefused() {
        String deposed = numbers.leader();
        RaftGroup old = numbers.on(deposed);
        var session = old.typed(OrderNumbers.CODECS).renewingSession();
        session.propose(new Assign("opens the session", 0, 1)).join(); // refused for its term
        long term = old.status().term();

        cluster.isolate(deposed);
        CompletableFuture<Long> late = session.propose(new Assign("late", term, 1));
        cluster.waitUntil("another node leads", () -> leadsAfter(term));
        assertThat(assign("fresh", 1)).isEqualTo(1);
        cluster.heal();

        assertThat(late.join()).isEqualTo(OrderNumbers.WRONG_TERM);
        assertThat(assign("late", 2)).as("a refusal is not remembered").isEqualTo(2);
    }

    @Test
    void retryGetsFirstResultAfterRestartFromSnapshots() {
        assertThat(assign("request", 1)).isEqualTo(1);
        cluster.nodes().forEach(node -> numbers.on(node).awaitReady().join());
        cluster.nodes().forEach(node -> numbers.on(node).snapshot().join());
        cluster.nodes().forEach(cluster::kill);
        cluster.nodes().forEach(cluster::start);

        assertThat(assign("request", 2)).isEqualTo(1);
        assertThat(numbers.onLeader().typed(OrderNumbers.CODECS).read(new Highest()).join())
                .isEqualTo(1);
    }

    @Test
    void onlyExpiredRepliesAreRemoved() {
        Duration overHalf = Duration.ofMillis(OrderNumbers.RETENTION_MILLIS * 2 / 3);
        assign("older", 1);
        cluster.skip(overHalf);
        assign("newer", 2);
        cluster.skip(overHalf);

        assertThat(assign("newer", 3)).isEqualTo(2);
        assertThat(assign("older", 3)).isEqualTo(3);
    }

    private boolean leadsAfter(long term) {
        return cluster.nodes().stream()
                .map(node -> numbers.on(node).status())
                .anyMatch(status -> status.term() > term && status.leader() != null);
    }

    private long assign(String requestId, long number) {
        RaftGroup leader = numbers.onLeader();
        Assign assign = new Assign(requestId, leader.status().term(), number);
        return leader.typed(OrderNumbers.CODECS).propose(assign).join();
    }
}
