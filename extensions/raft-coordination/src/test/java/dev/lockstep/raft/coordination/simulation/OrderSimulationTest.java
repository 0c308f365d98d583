package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.DistributedLong;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.Lease;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.testkit.net.NetworkFaults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that one thread's successful writes are applied in the order of its calls. */
class OrderSimulationTest {
    private static final NetworkFaults LOSSY =
            new NetworkFaults(50_000, 500_000, 0.02, 0, 0.02, 5_000_000, false, 0);
    private static final int ROUNDS = 4;
    private static final int WRITES_PER_ROUND = 50;

    static LongStream seeds() {
        return CoordinationSimulation.seeds();
    }

    /** Makes writes that return a counter, in bursts during which the leader is cut off. */
    private static List<Long> writeUnderFaults(
            CoordinationSimulation sim, IntFunction<CompletableFuture<Long>> write) {
        sim.network.setFaults(LOSSY);
        List<CompletableFuture<Long>> calls = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            for (int i = 0; i < WRITES_PER_ROUND; i++) {
                calls.add(write.apply(calls.size()));
                sim.pass(Duration.ofNanos(100_000));
                if (i == WRITES_PER_ROUND / 2 && round % 2 == 1) {
                    SimulatedFault.ISOLATE_LEADER.inject(sim);
                }
            }
            sim.pass(Duration.ofSeconds(2));
            sim.heal();
            sim.await("the writes end", () -> calls.stream().allMatch(Future::isDone));
        }
        return calls.stream()
                .filter(call -> !call.isCompletedExceptionally())
                .map(CompletableFuture::join)
                .toList();
    }

    private static RaftSession openSession(CoordinationSimulation sim, SimulatedNode node) {
        CompletableFuture<RaftSession> opened = node.group.openSession();
        sim.await("a session opens", opened::isDone);
        return opened.join();
    }

    private static CompletableFuture<Long> count(CompletableFuture<Payload> response) {
        return response.thenApply(answer -> Wire.body(answer).asLong());
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void sessionsOfEveryReplicaKeepTheOrder(long seed) {
        try (CoordinationSimulation sim = new CoordinationSimulation(seed)) {
            for (SimulatedNode node : sim.nodes) {
                sim.network.setFaults(NetworkFaults.NONE);
                RaftSession session = openSession(sim, node);
                Payload add = CounterTable.add(node.id.value(), 1);
                assertThat(writeUnderFaults(sim, i -> count(session.propose(add))))
                        .isSorted()
                        .doesNotHaveDuplicates()
                        .hasSizeGreaterThan(ROUNDS * WRITES_PER_ROUND * 3 / 4);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void plainCommandsAndSeveralSessionsShareOneOrder(long seed) {
        try (CoordinationSimulation sim = new CoordinationSimulation(seed)) {
            SimulatedNode node =
                    sim.nodes.stream().filter(each -> !each.isLeader()).findFirst().orElseThrow();
            List<RaftSession> sessions = List.of(openSession(sim, node), openSession(sim, node));
            Payload add = CounterTable.add("c", 1);
            assertThat(
                            writeUnderFaults(
                                    sim,
                                    i ->
                                            count(
                                                    i % 3 == 2
                                                            ? node.group.propose(add)
                                                            : sessions.get(i % 3).propose(add))))
                    .isSorted()
                    .hasSizeGreaterThan(ROUNDS * WRITES_PER_ROUND / 2);
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void counterKeepsTheOrder(long seed) {
        try (CoordinationSimulation sim = new CoordinationSimulation(seed)) {
            DistributedLong counter = sim.client().coordination().atomicLong("c");
            assertThat(writeUnderFaults(sim, i -> counter.addAndGetAsync(1)))
                    .isSorted()
                    .hasSizeGreaterThan(WRITES_PER_ROUND);
        }
    }

    @Test
    void burstBeyondTheSessionsLimitKeepsTheOrderWhileTheSessionOpens() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            DistributedLong counter = sim.client().coordination().atomicLong("c");
            List<CompletableFuture<Long>> sums =
                    IntStream.range(0, 1200).mapToObj(i -> counter.addAndGetAsync(1)).toList();
            sim.await("the last write ends", sums.get(sums.size() - 1)::isDone);
            assertThat(sums.stream().map(sum -> sum.getNow(0L)))
                    .isEqualTo(LongStream.rangeClosed(1, sums.size()).boxed().toList());
        }
    }

    @Test
    void abandonedWritesAreNotSentAndHoldNothingUp() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient client = sim.client();
            DistributedLong counter = client.coordination().atomicLong("c");
            client.link.cut();
            CompletableFuture<Long> before = counter.addAndGetAsync(1);
            List<CompletableFuture<Long>> abandoned =
                    List.of(counter.addAndGetAsync(100), counter.addAndGetAsync(200));
            CompletableFuture<Long> after = counter.addAndGetAsync(2);
            sim.pass(Duration.ofSeconds(1));
            abandoned.get(0).cancel(true);
            abandoned.get(1).complete(0L);
            sim.heal();
            sim.await("the writes end", after::isDone);
            assertThat(List.of(before.join(), after.join(), client.call(counter::get)))
                    .containsExactly(1L, 3L, 3L);
        }
    }

    @Test
    void unlockAndRevocationFollowEarlierWrites() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient holder = sim.client();
            DistributedMap map = holder.coordination().map("m");
            boolean writtenBeforeUnlock =
                    holder.call(
                            () -> {
                                FencedLock lock = holder.coordination().lock("l");
                                lock.lock();
                                try {
                                    var unused =
                                            map.commitAsync(Transaction.of(Write.put("k", "v")));
                                } finally {
                                    lock.unlock();
                                }
                                return map.get("k").isPresent();
                            });
            assertThat(writtenBeforeUnlock).isTrue();

            SimulatedClient other = sim.client();
            Lease lease = other.call(() -> other.coordination().lease(Duration.ofSeconds(4)));
            CompletableFuture<Transaction.Result> write =
                    other.coordination()
                            .map("m")
                            .commitAsync(Transaction.of(Write.put("e", "v").withLease(lease.id())));
            CompletableFuture<Void> revoked = lease.revokeAsync();
            sim.await("both end", () -> write.isDone() && revoked.isDone());
            assertThat(write.join().succeeded()).isTrue();
        }
    }
}
