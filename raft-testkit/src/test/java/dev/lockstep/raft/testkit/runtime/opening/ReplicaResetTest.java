package dev.lockstep.raft.testkit.runtime.opening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaResetTest {
    private static final Payload ONE = Payload.of(1);
    private static final Payload CORRUPT = Payload.of(2);

    private static class Counter implements StateMachine {
        long count;

        @Override
        public Payload apply(Command command) {
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            count += query.equals(CORRUPT) ? 1000 : 0;
            return Payload.of(count);
        }

        @Override
        public OptionalLong stateHash() {
            return OptionalLong.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long saved = count;
            return out -> out.writeLong(saved);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    private static final class DurableCounter extends Counter implements DurableStateMachine {
        private final Map<Long, Note> stored = new TreeMap<>();

        @Override
        public List<Note> open() {
            return List.copyOf(stored.values());
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> notes) {
            notes.forEach(note -> stored.put(note.key(), note));
        }

        @Override
        public void sync() {}

        @Override
        public void clear() {
            count = 0;
            stored.clear();
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"false,false", "false,true", "true,false", "true,true"})
    void divergedReplicaReturnsWithItsPeersState(boolean durable, boolean compacted) {
        // The simulator would fail the test at the divergence.
        try (RaftCluster cluster = RaftCluster.real(3)) {
            cluster.options(
                    RaftOptions.defaults()
                            .with()
                            .heartbeatInterval(Duration.ofMillis(30))
                            .compareStateEvery(5)
                            .keptLogBytes(0)
                            .build());
            var group = cluster.open("g", () -> durable ? new DurableCounter() : new Counter());
            String node = follower(cluster, group);
            RaftGroup replica = group.on(node);
            replica.read(CORRUPT, ReadLevel.LOCAL).join();
            for (int i = 0; i < 30; i++) {
                group.onLeader().propose(ONE).join();
            }
            cluster.waitUntil("it halts", () -> replica.status().role() == Role.HALTED);
            if (compacted) {
                group.onLeader().snapshot().join();
            }

            cluster.isolate(node);
            reset(cluster, node).join();
            assertThatThrownBy(replica.read(ONE, ReadLevel.LOCAL)::join)
                    .hasMessageContaining("no state yet");
            cluster.heal();
            assertRebuilt(cluster, replica, 30);
            assertThat(replica.propose(ONE).join().asLong()).isEqualTo(31);
        }
    }

    @Test
    void replicaIsIsolatedDuringTheCheckAndContinuesIfThatFails() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            var group = cluster.open("g", Counter::new);
            String node = follower(cluster, group);
            var members = group.on(node).members();
            CompletableFuture<Void> check = new CompletableFuture<>();
            CompletableFuture<Void> reset = cluster.host(node).reset("g", () -> check);
            assertThatThrownBy(reset(cluster, node)::join).hasMessageContaining("in progress");
            group.onLeader().propose(ONE).join();
            cluster.pass(Duration.ofSeconds(5));
            assertThat(group.on(node).read(ONE, ReadLevel.LOCAL).join().asLong()).isZero();

            check.completeExceptionally(new IOException("no quorum"));
            assertThatThrownBy(reset::join).hasMessageContaining("no quorum");
            assertRebuilt(cluster, group.on(node), 1);
            assertThat(group.on(node).members()).isEqualTo(members);
        }
    }

    @Test
    void leaderIsNotReset() {
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            var group = cluster.open("g", Counter::new);
            group.onLeader().propose(ONE).join();
            assertThatThrownBy(reset(cluster, "n1")::join).hasMessageContaining("leads");
            assertRebuilt(cluster, group.on("n1"), 1);
        }
    }

    @Test
    void onlyCopyIsNotResetAfterAHalt() {
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            var group =
                    cluster.open(
                            "g",
                            () ->
                                    new Counter() {
                                        @Override
                                        public Payload apply(Command command) {
                                            throw new IllegalStateException("a bug");
                                        }
                                    });
            var unused = group.onLeader().propose(ONE);
            cluster.pass(Duration.ofSeconds(1));
            assertThatThrownBy(reset(cluster, "n1")::join).hasMessageContaining("no other member");
        }
    }

    @Test
    void closingTheGroupEndsTheReset() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            var group = cluster.open("g", Counter::new);
            String node = follower(cluster, group);
            CompletableFuture<Void> reset = cluster.host(node).reset("g", CompletableFuture::new);
            cluster.pass(Duration.ofSeconds(1));
            group.on(node).close();
            assertThatThrownBy(reset::join).hasMessageContaining("closed");
            assertThat(cluster.host(node).unopened()).hasSize(1);
        }
    }

    @Test
    void resetCanBeRepeatedAfterACrashAtAnyStage() {
        for (int seed = 0; seed < Integer.getInteger("seeds", 16); seed++) {
            try (RaftCluster cluster = RaftCluster.simulated(3, seed)) {
                var group = cluster.open("g", Counter::new);
                String node = follower(cluster, group);
                group.onLeader().propose(ONE).join();
                var unused = reset(cluster, node);
                cluster.pass(Duration.ofNanos(100_000L << (seed % 16)));
                cluster.kill(node);
                group.onLeader().propose(ONE).join();
                cluster.start(node);
                cluster.pass(Duration.ofSeconds(1));
                reset(cluster, node).join();
                assertRebuilt(cluster, group.on(node), 2);
            }
        }
    }

    private static String follower(RaftCluster cluster, ReplicatedGroup<?> group) {
        cluster.nodes().forEach(node -> group.on(node).awaitReady().join());
        return cluster.nodes().stream()
                .filter(node -> group.on(node).status().role() != Role.LEADER)
                .findFirst()
                .orElseThrow();
    }

    private static CompletableFuture<Void> reset(RaftCluster cluster, String node) {
        return cluster.host(node).reset("g", () -> CompletableFuture.completedFuture(null));
    }

    private static void assertRebuilt(RaftCluster cluster, RaftGroup replica, long count) {
        cluster.waitUntil("it is ready", replica::hasBeenReady);
        assertThat(replica.read(ONE, ReadLevel.LINEARIZABLE).join().asLong()).isEqualTo(count);
        replica.awaitVoter(replica.status().node()).join();
        assertThat(replica.status().fault()).isNull();
    }
}
