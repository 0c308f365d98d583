package dev.lockstep.raft.testkit.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.testkit.RaftSimulation;
import dev.lockstep.raft.testkit.SimulationFailure;
import dev.lockstep.raft.testkit.SimulationOf;
import dev.lockstep.raft.testkit.check.TypedModel;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TypedStateMachineTest {
    private static final Codec<Long> NUMBER = Codec.of(Payload::of, Payload::asLong);
    private static final Codec<String> TEXT = Codec.of(Payload::of, Payload::asString);
    private static final Codecs<Long, String, String> CODECS = new Codecs<>(NUMBER, TEXT, TEXT);

    /** Adds numbers. A query is returned with each "?" replaced by the sum. */
    private static class Sum extends TypedStateMachine<Long, String, String> {
        long sum;

        Sum() {
            this(CODECS);
        }

        Sum(Codecs<Long, String, String> codecs) {
            super(codecs);
        }

        @Override
        protected String apply(Long amount, Command entry, EventSink events) {
            sum += amount;
            events.publish("sum", Payload.of(sum));
            return Long.toString(sum);
        }

        @Override
        protected String read(String query) {
            return query.replace("?", Long.toString(sum));
        }

        @Override
        public SnapshotSource snapshot() {
            long captured = sum;
            return out -> out.writeLong(captured);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sum = in.readLong();
        }
    }

    private record SumModel(Long initial) implements TypedModel<Long, Long, String, String> {
        @Override
        public Long apply(Long sum, Long amount, String result) {
            return result == null || allows(sum + amount, "?", result) ? sum + amount : null;
        }

        @Override
        public boolean allows(Long sum, String query, String result) {
            return result.equals(sum.toString());
        }
    }

    @Test
    void typedCallsAndSessionsWorkAcrossAFailover() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            ReplicatedGroup<Sum> group = cluster.open("sum", Sum::new);
            TypedClient<Long, String, String> client = group.onLeader().typed(CODECS);
            SessionId id = client.group().openSession().join().id();
            assertThat(client.proposeOnce(id, 1, 1, 5L).join()).isEqualTo("5");
            cluster.kill(group.leader());
            client = group.onLeader().typed(CODECS);
            assertThat(client.proposeOnce(id, 1, 1, 5L).join()).isEqualTo("5");
            try (var session = client.renewingSession()) {
                assertThat(session.propose(2L).join()).isEqualTo("7");
            }
            long index = client.proposeStamped(1L).join().index();
            assertThat(client.readStamped("=?", ReadLevel.sequential(index)).join().result())
                    .isEqualTo("=8");
            assertThat(client.group().nextEvents("sum", index - 1).join().batches())
                    .containsExactly(
                            new EventBatch(
                                    index, List.of(new PublishedEvent("sum", Payload.of(8)))));
        }
    }

    @Test
    void codecMismatchReportsTheRightOutcomeAndHaltsNoReplica() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            ReplicatedGroup<Sum> group = cluster.open("sum", Sum::new);
            RaftGroup leader = group.onLeader();
            var wrongCommands = leader.typed(new Codecs<>(TEXT, TEXT, TEXT));
            assertThatThrownBy(wrongCommands.propose("x")::join)
                    .hasCauseInstanceOf(NotDone.class)
                    .hasMessageContaining("refused the command");
            var wrongResults = leader.typed(new Codecs<>(NUMBER, TEXT, NUMBER));
            assertThatThrownBy(wrongResults.propose(3L)::join)
                    .hasCauseInstanceOf(OutcomeUnknown.class);
            assertThatThrownBy(wrongResults.read("?")::join).hasCauseInstanceOf(NotDone.class);
            for (String node : cluster.nodes()) {
                assertThat(group.on(node).typed(CODECS).read("?").join()).isEqualTo("3");
            }
        }
    }

    @Test
    void garbageIsRefusedOnEveryKindOfReplica() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            List<String> nodes = cluster.nodes();
            List<NodeId> voters = nodes.stream().map(NodeId::of).toList();
            List<RaftGroup> replicas =
                    List.of(
                            cluster.host(nodes.get(0)).open("sum", voters, new Sum()),
                            cluster.host(nodes.get(1)).open("sum", voters, new Sum()),
                            cluster.host(nodes.get(2)).openWitness("sum", voters));
            for (RaftGroup replica : replicas) {
                RaftSession session = replica.openSession().join();
                for (var call :
                        List.of(replica.propose(Payload.EMPTY), session.propose(Payload.EMPTY))) {
                    assertThatThrownBy(call::join)
                            .cause()
                            .isInstanceOfSatisfying(
                                    NotDone.class,
                                    cause ->
                                            assertThat(cause.reason())
                                                    .isEqualTo(NotDone.Reason.REFUSED));
                }
                replica.propose(Payload.of(1)).join();
                session.propose(Payload.of(1)).join();
            }
            assertThat(replicas.get(0).typed(CODECS).read("?").join()).isEqualTo("6");
        }
    }

    @Test
    void outdatedReplicaHaltsInsteadOfSkippingAWrite() {
        Codec<Long> intsOnly =
                Codec.of(Payload::of, bytes -> (long) Math.toIntExact(bytes.asLong()));
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            List<String> nodes = cluster.nodes();
            List<NodeId> voters = nodes.stream().map(NodeId::of).toList();
            RaftGroup current = cluster.host(nodes.get(0)).open("sum", voters, new Sum());
            cluster.host(nodes.get(1)).open("sum", voters, new Sum());
            RaftGroup outdated =
                    cluster.host(nodes.get(2))
                            .open("sum", voters, new Sum(new Codecs<>(intsOnly, TEXT, TEXT)));
            assertThat(current.typed(CODECS).renewingSession().propose(5_000_000_000L).join())
                    .isEqualTo("5000000000");
            cluster.waitUntil("the replica halts", () -> outdated.status().fault() != null);
            assertThatThrownBy(outdated.typed(CODECS).read("?")::join)
                    .hasMessageContaining("cannot decode a committed command");
        }
    }

    @Test
    @Tag("slow")
    void simulationChecksATypedModel() {
        SimulationOf simulation =
                RaftSimulation.of(Sum::new)
                        .commands(CODECS, random -> random.nextLong() >>> 32)
                        .questions(CODECS, random -> "?")
                        .only();
        simulation.like(CODECS, new SumModel(0L)).run(1);
        assertThatThrownBy(() -> simulation.like(CODECS, new SumModel(1L)).run(1))
                .isInstanceOf(SimulationFailure.class);
    }
}
