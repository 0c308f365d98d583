package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A faulty release on one host fails no call that the other hosts served before. */
class FaultyCanaryTest {
    private static final Codecs<Sell, String, Long> CODECS =
            JsonCodecs.of(Sell.class, String.class, Long.class);
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final List<NodeId> VOTERS = NODES.stream().map(NodeId::of).toList();

    record Sell(String item) {}

    interface Renamed {
        record Sell(String product) {}
    }

    interface Stricter {
        record Sell(String item) {
            public Sell {
                if (!item.contains(":")) {
                    throw new IllegalArgumentException("an item needs a category");
                }
            }
        }
    }

    interface Retyped {
        record Sell(long item) {}
    }

    record State(long sold) {}

    private static class Shop<C> extends JsonStateMachine<State, C, String, Long> {
        private final LongUnaryOperator effect;

        Shop(Class<C> commands, LongUnaryOperator effect) {
            super(JsonCodecs.of(commands, String.class, Long.class), State.class, new State(0));
            this.effect = effect;
        }

        @Override
        protected Long apply(C sell, Command entry, EventSink events) {
            setState(new State(effect.applyAsLong(state().sold())));
            return state().sold();
        }

        @Override
        protected Long read(String query) {
            return state().sold();
        }
    }

    private static final List<Supplier<StateMachine>> FAULTY =
            List.of(
                    () -> new Shop<>(Renamed.Sell.class, sold -> sold + 1),
                    () -> new Shop<>(Stricter.Sell.class, sold -> sold + 1),
                    () -> new Shop<>(Retyped.Sell.class, sold -> sold + 1),
                    () -> new Shop<>(Sell.class, sold -> sold + 2),
                    () -> new Shop<>(Sell.class, sold -> Math.addExact(sold + 1, Long.MAX_VALUE)));

    private RaftCluster cluster;
    private long sold;

    @AfterEach
    void close() {
        cluster.close();
    }

    private static StateMachine correct() {
        return new Shop<>(Sell.class, sold -> sold + 1);
    }

    private RaftGroup on(String node) {
        return cluster.host(node).group("g");
    }

    private void start(long seed) {
        cluster = RaftCluster.simulated(3, seed).allowResultChange();
        NODES.forEach(node -> cluster.host(node).open("g", VOTERS, correct()));
        NODES.forEach(node -> on(node).awaitReady().join());
        serve(NODES);
    }

    private void serve(List<String> nodes) {
        for (String node : nodes) {
            var shop = on(node).typed(CODECS);
            assertThat(shop.propose(new Sell("apple")).join()).as(node).isEqualTo(++sold);
            assertThat(shop.read("").join()).as(node).isEqualTo(sold);
        }
    }

    static IntStream seeds() {
        return IntStream.range(0, 20);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void otherHostsServeThroughRandomFaultyDeploys(int seed) {
        Random random = new Random(seed);
        start(seed);
        List<String> others = new ArrayList<>(NODES);
        String canary = others.remove(random.nextInt(3));
        if (random.nextBoolean()) {
            on(canary).snapshot().join();
        }
        cluster.stop(canary);
        cluster.pass(Duration.ofSeconds(1));
        for (int deploy = 0; deploy < 4; deploy++) {
            serve(others);
            cluster.start(canary);
            cluster.host(canary).open("g", VOTERS, FAULTY.get(random.nextInt(FAULTY.size())).get());
            for (int calls = random.nextInt(8); calls > 0; calls--) { // it may die before it halts
                cluster.pass(Duration.ofMillis(1L << random.nextInt(12)));
                serve(others);
                assertThat(cluster.host(canary).health().isReady()).isFalse();
            }
            cluster.kill(canary);
        }
        cluster.pass(Duration.ofMinutes(1));
        serve(others);
    }

    @Test
    void faultyNewLearnerHoldsNothingBack() {
        start(1);
        String learner = cluster.add();
        cluster.host(learner).openWithoutBootstrap("g", FAULTY.getFirst().get());
        cluster.pass(Duration.ofSeconds(1));

        on("n1").changeMembers(MembershipChange.builder().addLearner(learner).build()).join();

        serve(NODES);
        cluster.pass(Duration.ofSeconds(5));
        assertThat(on(learner).status().fault()).isNotNull();
        serve(NODES);
    }
}
