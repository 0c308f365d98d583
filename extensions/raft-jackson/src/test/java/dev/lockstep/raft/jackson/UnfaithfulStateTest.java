package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A hash table that {@code apply} creates fails a simulation, and works on real hosts. */
class UnfaithfulStateTest {
    private static final Codecs<String, String, Long> CODECS =
            JsonCodecs.of(String.class, String.class, Long.class);

    record State(Map<String, Map<String, Long>> views) {}

    private static final class Views extends JsonStateMachine<State, String, String, Long> {
        Views() {
            super(CODECS, State.class, new State(Map.of()));
        }

        @Override
        protected Long apply(String page, Command entry, EventSink events) {
            return state().views()
                    .computeIfAbsent("site", site -> new HashMap<>())
                    .merge(page, 1L, Long::sum);
        }

        @Override
        protected Long read(String page) {
            return state().views().get("site").get(page);
        }
    }

    @Test
    void simulatedClusterRefusesTheSnapshotAndFailsAtItsEnd() {
        RaftCluster cluster = RaftCluster.simulated(1, 1);
        ReplicatedGroup<Views> group = cluster.open("g", Views::new);
        group.onLeader().typed(CODECS).propose("home").join();

        assertThatThrownBy(() -> group.onLeader().snapshot().join())
                .hasMessageContaining("a restore would change");
        assertThatThrownBy(cluster::close).hasMessageContaining("State.views");
    }

    @Test
    void realHostRestoresATableThatIsOnlyLookedUp() {
        try (RaftCluster cluster = RaftCluster.real(1)) {
            ReplicatedGroup<Views> group = cluster.open("g", Views::new);
            group.onLeader().typed(CODECS).propose("home").join();
            group.onLeader().snapshot().join();
            group.onLeader().typed(CODECS).propose("home").join();

            cluster.stop("n1");
            cluster.start("n1");

            assertThat(group.onLeader().typed(CODECS).read("home").join()).isEqualTo(2);
        }
    }
}
