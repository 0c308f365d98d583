package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.RaftOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A client of a follower waits for no heartbeat, which is 10 s here. */
class HandoverSimulationTest {
    private static final Duration ROUND_TRIPS = Duration.ofMillis(300);

    private final CoordinationSimulation simulation =
            new CoordinationSimulation(
                    1,
                    0,
                    RaftOptions.defaults()
                            .with()
                            .electionTimeout(Duration.ofSeconds(30))
                            .heartbeatInterval(Duration.ofSeconds(10))
                            .build());
    private final Coordination holder = clientOfAFollower();
    private final Coordination waiter = clientOfAFollower();

    private Coordination clientOfAFollower() {
        simulation.pass(Duration.ofMinutes(1));
        SimulatedClient client = simulation.client(Duration.ofMinutes(10));
        client.link.node =
                simulation.nodes.stream()
                        .filter(node -> !node.isLeader())
                        .findFirst()
                        .orElseThrow();
        return client.coordination();
    }

    @AfterEach
    void close() {
        simulation.close();
    }

    private <T> T promptly(CompletableFuture<T> call) {
        simulation.pass(ROUND_TRIPS);
        assertThat(call).isCompleted();
        return call.join();
    }

    private <T> CompletableFuture<T> waiting(CompletableFuture<T> call) {
        simulation.pass(ROUND_TRIPS);
        assertThat(call).isNotDone();
        return call;
    }

    @Test
    void permitsAreHandedOver() {
        List<Function<Coordination, CompletableFuture<Permit>>> kinds =
                List.of(
                        each -> each.lock("lock").acquireAsync(),
                        each -> each.readWriteLock("shared").writeLock().acquireAsync(),
                        each -> each.semaphore("semaphore", 1).acquireAsync(1),
                        each -> each.election("election").campaign("candidate"));
        for (var acquire : kinds) {
            Permit held = promptly(acquire.apply(holder));
            var next = waiting(acquire.apply(waiter));

            var released = held.releaseAsync();

            assertThat(promptly(next).token()).isGreaterThan(held.token());
            assertThat(released).isCompleted();
        }
    }

    @Test
    void latchOpens() {
        promptly(holder.countDownLatch("latch").trySetCountAsync(1));
        var opened = waiting(waiter.countDownLatch("latch").awaitAsync());

        var unused = holder.countDownLatch("latch").countDownAsync();

        promptly(opened);
    }

    @Test
    void watchSeesAChange() {
        var changed = new CompletableFuture<String>();
        var unusedWatch =
                waiter.map("map")
                        .watch("", 0, change -> changed.complete(change.puts().get(0).key()));
        var seen = waiting(changed);

        var unused = holder.map("map").commitAsync(Transaction.of(Write.put("key", "value")));

        assertThat(promptly(seen)).isEqualTo("key");
    }
}
