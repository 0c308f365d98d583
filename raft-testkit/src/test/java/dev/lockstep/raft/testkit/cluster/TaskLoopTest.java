package dev.lockstep.raft.testkit.cluster;

import static java.util.concurrent.CompletableFuture.supplyAsync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.machines.Sum;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TaskLoopTest {
    /** Waits for an election in a task, which a callback of the cluster could not do. */
    private static long addAcrossAFailover(RaftCluster cluster) {
        ReplicatedGroup<Sum> sum = cluster.open("sum", Sum::new);
        Thread test = Thread.currentThread();
        return cluster.join(
                        executor ->
                                sum.onLeader()
                                        .propose(Payload.of(2))
                                        .thenComposeAsync(
                                                first -> {
                                                    assertThat(Thread.currentThread())
                                                            .isSameAs(test);
                                                    cluster.kill(sum.leader());
                                                    return sum.onLeader().propose(Payload.of(3));
                                                },
                                                executor))
                .asLong();
    }

    private static String trace() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            assertThat(addAcrossAFailover(cluster)).isEqualTo(5);
            return cluster.diagnostics();
        }
    }

    @Test
    void tasksMayWaitForTheClusterAndTheRunRepeats() {
        assertThat(trace()).isEqualTo(trace());
    }

    @RaftClusterTest(nodes = 1)
    void tasksOfARealClusterRunOnTheTestsThread(RaftCluster cluster) {
        var sum = cluster.open("sum", Sum::new).onLeader();
        Thread thread =
                cluster.join(
                        executor ->
                                sum.propose(Payload.of(1))
                                        .thenApplyAsync(any -> Thread.currentThread(), executor));
        assertThat(thread).isSameAs(Thread.currentThread());
    }

    @RaftClusterTest(nodes = 1, simulated = true)
    void failureOfTheCodeIsThrown(RaftCluster cluster) {
        assertThatThrownBy(() -> cluster.join(TaskLoopTest::parseNothing))
                .hasCauseInstanceOf(NumberFormatException.class);
    }

    private static CompletableFuture<Integer> parseNothing(Executor executor) {
        return supplyAsync(() -> Integer.parseInt(""), executor);
    }

    @RaftClusterTest(nodes = 1, simulated = true)
    void codeThatNeverEndsTimesOut(RaftCluster cluster) {
        assertThatThrownBy(() -> cluster.join(executor -> new CompletableFuture<Long>()))
                .hasMessageContaining("timed out after 10 minutes");
    }
}
