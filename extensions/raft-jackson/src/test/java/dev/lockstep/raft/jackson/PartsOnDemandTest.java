package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.runtime.hash.InParts;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas hash in parts only while their types differ. */
class PartsOnDemandTest {
    private static final Codecs<Long, Long, Long> CODECS =
            JsonCodecs.of(Long.class, Long.class, Long.class);

    interface Amounts {
        List<Long> amounts();
    }

    record Old(List<Long> amounts) implements Amounts {}

    record Next(List<Long> amounts, int added) implements Amounts {}

    private final RaftCluster cluster = RaftCluster.simulated(3, 1);
    private int hashesInParts;

    private final class Release<S extends Amounts> extends JsonStateMachine<S, Long, Long, Long> {
        private final long factor;

        Release(Class<S> type, S initial, long factor) {
            super(CODECS, type, initial);
            this.factor = factor;
        }

        @Override
        protected Long apply(Long amount, Command entry, EventSink events) {
            state().amounts().add(amount * factor);
            return amount;
        }

        @Override
        protected Long read(Long query) {
            return query;
        }

        @Override
        public StateHasher stateHasher() {
            StateHasher hasher = super.stateHasher();
            return new StateHasher() {
                @Override
                public long scheme() {
                    return hasher.scheme();
                }

                @Override
                public InParts capture() {
                    InParts state = (InParts) hasher.capture();
                    return new InParts() {
                        @Override
                        public long getAsLong() {
                            return state.getAsLong();
                        }

                        @Override
                        public Map<Long, Long> parts() {
                            hashesInParts++;
                            return state.parts();
                        }
                    };
                }
            };
        }
    }

    private StateMachine old() {
        return new Release<>(Old.class, new Old(List.of()), 1);
    }

    private StateMachine next(long factor) {
        return new Release<>(Next.class, new Next(List.of(), 0), factor);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private RaftGroup on(String node) {
        return cluster.host(node).group("g");
    }

    private void open(String node, StateMachine machine) {
        cluster.host(node).open("g", cluster.nodes().stream().map(NodeId::of).toList(), machine);
    }

    private void add(long amount) {
        on("n1").typed(CODECS).propose(amount).join();
        cluster.pass(Duration.ofSeconds(5));
    }

    private void startWith(long amount) {
        cluster.nodes().forEach(node -> open(node, old()));
        add(amount);
    }

    private void deploy(String node, StateMachine machine) {
        cluster.kill(node);
        cluster.start(node);
        open(node, machine);
        cluster.pass(Duration.ofSeconds(10));
    }

    @Test
    void readinessOfAnUnchangedReleaseNeedsNoParts() {
        startWith(1);
        int before = hashesInParts;
        cluster.stop("n3");
        cluster.start("n3");
        open("n3", old());
        on("n3").awaitReady().join();
        assertThat(hashesInParts).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void replayWithOtherTypesIsCheckedInTheRecordedParts(long factor) {
        startWith(1);
        cluster.nodes().forEach(cluster::stop);
        for (String node : cluster.nodes()) {
            cluster.start(node);
            open(node, next(factor));
        }
        cluster.pass(Duration.ofSeconds(10));
        assertThat(cluster.nodes())
                .allMatch(node -> cluster.host(node).health().isReady() == (factor == 1));
    }

    @Test
    void faultyReleaseWithOtherTypesStopsAtItsFirstHost() {
        startWith(1);
        deploy("n3", next(2));
        assertThat(on("n3").status().fault().code()).isEqualTo(Fault.Code.STATE_DIVERGED);
    }

    @Test
    void idleGroupRepeatsAComparisonThatLackedParts() {
        open("n1", old());
        open("n2", old());
        open("n3", next(2));
        add(1);
        assertThat(on("n3").status().fault().code()).isEqualTo(Fault.Code.STATE_DIVERGED);
    }
}
