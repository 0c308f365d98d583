package dev.lockstep.raft.testkit.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Bursts of commands form runs, which limits, comparisons and snapshots cut. Leaders are isolated,
 * or lose power, in the middle of a run.
 */
class RunCutTest {
    private static final int BURST = 100;
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .maxAppendBytes(2048)
                    .maxInflightMessages(1)
                    .compareStateEvery(97)
                    .snapshotEntries(250)
                    .keptLogBytes(3_000)
                    .build();

    private enum Route {
        LEADER,
        FOLLOWER,
        SESSION
    }

    /** Records the index of each command by its number, and returns that index. */
    private static final class Indexes implements StateMachine {
        final Map<Long, Long> byNumber = new TreeMap<>();

        @Override
        public Payload apply(Command command) {
            long index = command.position().index();
            assertThat(byNumber.put(command.payload().longAt(0), index)).as("ran twice").isNull();
            return Payload.of(index);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            Map<Long, Long> copy = new TreeMap<>(byNumber);
            return out -> {
                out.writeInt(copy.size());
                for (var each : copy.entrySet()) {
                    out.writeLong(each.getKey());
                    out.writeLong(each.getValue());
                }
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            byNumber.clear();
            for (int left = in.readInt(); left > 0; left--) {
                byNumber.put(in.readLong(), in.readLong());
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void eachCallOfARunThatIsCutHasItsOwnTrueOutcome(Route route) {
        int cutBursts = 0;
        for (int seed = 1; seed <= 3; seed++) {
            try (RaftCluster cluster = RaftCluster.simulated(3, seed).options(OPTIONS)) {
                ReplicatedGroup<Indexes> group = cluster.open("g", Indexes::new);
                List<CompletableFuture<Payload>> calls = new ArrayList<>();
                Random random = new Random(seed);
                for (int round = 0; round < 4; round++) {
                    burstsAndFault(cluster, group, route, calls, random);
                }
                cluster.nodes().forEach(cluster::kill);
                cluster.nodes().forEach(cluster::start);
                Map<Long, Long> ran = new TreeMap<>();
                group.assertSameState(
                        machine -> {
                            ran.putAll(machine.byNumber);
                            return machine.byNumber;
                        });
                checkOutcomes(calls, ran, seed);
                cutBursts += countCutBursts(calls);
            }
        }
        assertThat(cutBursts).as("bursts of which only a part succeeded").isPositive();
    }

    private static void burstsAndFault(
            RaftCluster cluster,
            ReplicatedGroup<Indexes> group,
            Route route,
            List<CompletableFuture<Payload>> calls,
            Random random) {
        String leader = group.leader();
        RaftGroup replica =
                group.on(route != Route.FOLLOWER ? leader : leader.equals("n1") ? "n2" : "n1");
        RaftSession session = cluster.join(replica.openSession());
        Function<Payload, CompletableFuture<Payload>> propose =
                route == Route.SESSION ? session::propose : replica::propose;
        for (int burst = 0; burst < 4; burst++) {
            cluster.pass(Duration.ofMillis(300));
            for (int i = 0; i < BURST; i++) {
                ByteBuffer command = ByteBuffer.allocate(8 + random.nextInt(150));
                calls.add(propose.apply(Payload.wrap(command.putLong(calls.size()).array())));
            }
        }
        cluster.pass(Duration.ofNanos(random.nextInt(15_000_000)));
        if (random.nextBoolean()) {
            cluster.kill(leader);
            cluster.pass(Duration.ofSeconds(4));
            cluster.start(leader);
        } else {
            cluster.isolate(leader);
            cluster.pass(Duration.ofSeconds(4));
            cluster.heal();
        }
        cluster.pass(Duration.ofSeconds(8));
    }

    private static void checkOutcomes(
            List<CompletableFuture<Payload>> calls, Map<Long, Long> ran, int seed) {
        assertThat(List.copyOf(ran.values())).as("the order, seed %d", seed).isSorted();
        for (int number = 0; number < calls.size(); number++) {
            CompletableFuture<Payload> call = calls.get(number);
            var index = assertThat(ran.get((long) number)).as("call %d, seed %d", number, seed);
            assertThat(call).isDone();
            if (call.state() == Future.State.SUCCESS) {
                index.isEqualTo(call.resultNow().asLong());
            } else if (call.exceptionNow() instanceof NotDone) {
                index.isNull();
            }
        }
    }

    private static int countCutBursts(List<CompletableFuture<Payload>> calls) {
        int cut = 0;
        for (int first = 0; first < calls.size(); first += BURST) {
            if (!calls.get(first).isCompletedExceptionally()
                    && calls.get(first + BURST - 1).isCompletedExceptionally()) {
                cut++;
            }
        }
        return cut;
    }
}
