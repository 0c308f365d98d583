package dev.lockstep.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.CommandSchema;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ForwardingStateMachine;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.StoreMetrics;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Replay;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.upgrade.UpgradeCheck;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs JSON and RocksDB state machines inside a {@link ForwardingStateMachine}. */
class WrappedMachineTest {
    @AutoClose private static final HeldPorts PORTS = new HeldPorts();
    private static final Codecs<String, String, Long> JSON =
            JsonCodecs.of(String.class, String.class, Long.class);

    /** Unlike JSON, the codec of the results cannot encode null. */
    private static final Codecs<String, String, Long> CODECS =
            new Codecs<>(JSON.commands(), JSON.queries(), Table.LONG);

    @TempDir Path root;

    private static class Counted extends ForwardingStateMachine {
        volatile int commands;

        Counted(StateMachine machine) {
            super(machine);
        }

        @Override
        public synchronized Supplier<Payload> applyLazily(Command command, EventSink events) {
            commands++;
            return super.applyLazily(command, events);
        }
    }

    private static final class CountedStore extends Counted implements CheckpointStateMachine {
        CountedStore(CheckpointStateMachine machine) {
            super(machine);
        }
    }

    record State(Map<String, Long> counts) {}

    private static final class Json extends JsonStateMachine<State, String, String, Long> {
        private final long step;

        Json(long step) {
            super(CODECS, State.class, new State(Map.of()));
            this.step = step;
        }

        @Override
        protected Long apply(String word, Command entry, EventSink events) {
            state().counts().merge(word, step, Long::sum);
            return word.equals("no result") ? null : 0L;
        }

        @Override
        protected Long read(String word) {
            return state().counts().getOrDefault(word, 0L);
        }
    }

    private static final class Rocks extends RocksStateMachine<String, String, Long> {
        private static final Table<String, Long> COUNTS =
                Table.of("counts", Table.STRING, Table.LONG);

        Rocks(Path directory) {
            super(CODECS, directory);
        }

        @Override
        protected Long apply(String word, Transaction tx) {
            tx.put(COUNTS, word, read(word, tx) + 1);
            return 0L;
        }

        @Override
        protected Long read(String word, ReadView view) {
            return view.getOrDefault(COUNTS, word, 0L);
        }

        @Override
        protected boolean isConcurrent(String word) {
            return true;
        }
    }

    @Test
    void storeCatchesUpFromACheckpointAndResumesAfterARestart() {
        List<CountedStore> opened = new CopyOnWriteArrayList<>();
        try (RaftCluster cluster =
                RaftCluster.simulated(3, 1)
                        .options(
                                RaftOptions.defaults()
                                        .with()
                                        .snapshotEntries(10)
                                        .keptLogBytes(0)
                                        .build())) {
            var group =
                    cluster.openDurable(
                            "g",
                            directory -> {
                                CountedStore machine = new CountedStore(new Rocks(directory));
                                opened.add(machine);
                                return machine;
                            });
            cluster.join(group.on("n3").awaitReady());
            cluster.stop("n3");
            for (int i = 0; i < 100; i++) {
                cluster.join(group.onLeader().typed(CODECS).propose("word"));
            }
            assertThat(opened.get(0).commands).isEqualTo(100);

            cluster.pass(Duration.ofMinutes(1)); // until the leader stops keeping log for n3
            cluster.join(group.on("n1").snapshot());
            cluster.join(group.on("n2").snapshot());

            cluster.start("n3");
            assertThat(cluster.join(group.on("n3").typed(CODECS).read("word"))).isEqualTo(100);
            assertThat(opened.get(3).commands).as("applied after the checkpoint").isLessThan(100);

            // The store opens again only if closing the wrapper has released its lock.
            cluster.stop("n1");
            cluster.start("n1");
            assertThat(cluster.join(group.on("n1").typed(CODECS).read("word"))).isEqualTo(100);
            assertThat(opened.get(4).commands).as("replayed").isZero();
        }
    }

    @Test
    void wrapperThatHidesTheStoreIsRefused() {
        try (Rocks rocks = new Rocks(root)) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> new Counted(rocks))
                    .withMessageContainingAll(
                            "Counted", "Rocks", "implements CheckpointStateMachine");
        }
    }

    @Test
    void hostFindsTheMetricsAndTheTypeOfAStoreInsideTwoWrappers() throws IOException {
        List<StoreMetrics> attached = new CopyOnWriteArrayList<>();
        RaftMetrics metrics =
                new RaftMetrics() {
                    @Override
                    public void storeAttached(GroupId group, StoreMetrics store) {
                        attached.add(store);
                    }
                };
        try (var machine = new CountedStore(new CountedStore(new Rocks(root.resolve("store"))));
                RaftHost host = start(metrics)) {
            RaftGroup group = host.open("g", machine);
            group.typed(CODECS).propose("word").join();

            assertThat(group.stateMachineType()).isEqualTo(Rocks.class);
            assertThat(attached).hasSize(1);
            assertThat(attached.get(0).sizeBytes()).isPresent();
        }
    }

    @Test
    void resultThatCannotBeEncodedFailsOnlyItsProposal() throws IOException {
        try (RaftHost host = start(new RaftMetrics() {})) {
            var client = host.open("g", new Counted(new Json(1))).typed(CODECS);

            assertThatThrownBy(() -> client.propose("no result").join())
                    .hasCauseInstanceOf(OutcomeUnknown.class);
            assertThat(client.read("no result").join()).isOne();
        }
    }

    @Test
    void wrapperAdvertisesTheSchemaAndTheCodeHashOfItsDelegate() {
        CommandSchema own = new Json(1).commandSchema();
        CommandSchema wrapped = new Counted(new Json(1)).commandSchema();

        assertThat(wrapped.description()).isEqualTo(own.description());
        assertThat(wrapped.codeHash()).isEqualTo(own.codeHash());
    }

    @Test
    void replayNamesThePathThatDiffers() throws IOException {
        try (RaftHost host = start(new RaftMetrics() {})) {
            host.open("g", new Counted(new Json(1))).typed(CODECS).propose("word").join();
        }
        Path data = root.resolve("data");
        try (var first = Replay.of(data, "g").open(() -> new Counted(new Json(1)), CODECS);
                var second = Replay.of(data, "g").open(() -> new Counted(new Json(2)), CODECS)) {
            assertThat(first.firstDifference(second).orElseThrow().toString())
                    .contains("State.counts[\"word\"]");
        }
    }

    @Test
    void addingAWrapperIsACompatibleUpgrade() {
        UpgradeCheck.of(() -> new Json(1), CODECS)
                .commands("a", "b")
                .queries("a")
                .record(root, "1");

        UpgradeCheck.of(() -> new Counted(new Json(1)), CODECS)
                .commands("a", "b")
                .queries("a")
                .verify(root);
    }

    @Test
    void rollingDeployNamesThePathThatDiffers() {
        var check = UpgradeCheck.of(() -> new Counted(new Json(2)), CODECS).commands("a");

        assertThatThrownBy(() -> check.rollFrom(() -> new Counted(new Json(1))))
                .hasMessageContaining("State.counts[\"a\"]");
    }

    private RaftHost start(RaftMetrics metrics) throws IOException {
        return RaftHost.builder()
                .cluster("c")
                .node("n1")
                .peers(reserveAddress())
                .storage(FileStorage.in(root.resolve("data")))
                .transport(NettyTransport.plaintext())
                .metrics(metrics)
                .start();
    }

    private static String reserveAddress() throws IOException {
        String address = PORTS.next("n1");
        PORTS.letHostsListen();
        return address;
    }
}
