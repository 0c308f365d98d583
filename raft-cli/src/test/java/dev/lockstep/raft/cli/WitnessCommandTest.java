package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WitnessCommandTest {
    private static final String TOKEN = "0123456789abcdef0123456789abcdef";

    @AutoClose private final HeldPorts ports = new HeldPorts();
    private final ExecutorService witnesses = Executors.newCachedThreadPool();
    private final Map<String, String> addresses = new HashMap<>();

    @TempDir Path directory;

    @BeforeEach
    void findPorts() throws IOException {
        for (String node : List.of("n1", "n2", "w", "w2")) {
            addresses.put(node, ports.next(node));
        }
        ports.letHostsListen();
    }

    @AfterEach
    void stopWitnesses() throws InterruptedException {
        witnesses.shutdownNow();
        assertThat(witnesses.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
    }

    @Test
    @Tag("slow")
    void clusterWithAWitnessIsHealthyAndCanBeOperated() throws Exception {
        Future<Run> first = witnesses.submit(() -> Run.of(settings("w", "w"), "witness"));
        try (RaftHost n1 = config("n1").hostBuilder().start();
                RaftHost n2 = config("n2").hostBuilder().start();
                Coordination locks = Coordination.builder().open(n1);
                Coordination others = Coordination.builder().open(n2)) {
            n2.open("sum", new CounterCluster.Counter());
            n1.open("sum", new CounterCluster.Counter()).propose(Payload.of(1)).join();
            assertThat(locks.lock("job").tryLock(1, TimeUnit.MINUTES)).isTrue();
            assertThat(others.lock("job").tryLock()).isFalse();
            Map<String, String> operator =
                    Map.of(
                            "LOCKSTEPCTL_ENDPOINTS",
                            n1.extension(AdminServer.class).url().toString(),
                            "LOCKSTEPCTL_TOKEN",
                            TOKEN);
            Run.of(operator, "status --wait --timeout 1m").prints("survives 1 more failure");

            Map<String, String> viaWitness = new HashMap<>(operator);
            viaWitness.put("LOCKSTEPCTL_ENDPOINTS", n1.attributes(NodeId.of("w")).get("admin"));
            Run.of(viaWitness, "members list --all-groups").prints("witness");
            assertThat(Run.of(viaWitness, "status").prints("healthy").out())
                    .doesNotContain("differs");
            Run.of(viaWitness, "locks list").prints("job");
            Run.of(viaWitness, "backup --all-groups", directory.resolve("set")).prints("sum");
            Run.of(viaWitness, "snapshot --all-groups").prints("has a snapshot");
            Run.of(viaWitness, "options set snapshot-entries=5000").prints("n1, n2, w");
            Run.of(viaWitness, "drain w").prints("drained");
            Run.of(viaWitness, "drain n2").prints("drained");
            Run.of(viaWitness, "drain --undo n2").prints("may lead");

            Future<Run> second = witnesses.submit(() -> Run.of(settings("w2", "w2"), "witness"));
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> n1.attributes(NodeId.of("w2")).containsKey("admin"));
            Run.of(operator, "members replace w w2 --all-groups").prints("w2 is a witness");
            assertThat(first.isDone() || second.isDone()).isFalse();
            first.cancel(true);
            Run.of(operator, "status --wait --timeout 1m").prints("w2");
        }
    }

    @Test
    void eachKindOfNodeRefusesTheOtherKindsCommand() {
        Run.of(settings("n1", "w"), "witness").fails(2, "'witnesses' does not name this node, n1");
        Run.of(Map.of(), "witness").fails(2, "the required key 'cluster' is not set");
        assertThatThrownBy(config("w")::hostBuilder).hasMessageContaining("'lockstep witness'");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void haltedGroupDoesNotEndTheProcessButAJvmErrorDoes() throws Exception {
        Map<String, String> alone = new HashMap<>(settings("w", "w"));
        alone.put("LOCKSTEP_PEERS", addresses.get("w"));
        alone.remove("LOCKSTEP_WITNESSES");
        CompletableFuture<RaftHost> started = new CompletableFuture<>();
        RaftHost.Builder builder =
                HostConfig.loader()
                        .environment(alone)
                        .load()
                        .hostBuilder()
                        .extension(started::complete);
        Future<Fault> exit = witnesses.submit(() -> WitnessCommand.run(builder));
        RaftHost host = started.get(1, TimeUnit.MINUTES);

        RaftGroup withoutData = host.openWitness("halts");
        await().until(() -> exit.isDone() || withoutData.status().role() == Role.HALTED);
        RaftGroup other = host.open("sum", new CounterCluster.Counter());
        assertThat(other.propose(Payload.of(1)).join().asLong()).isEqualTo(1);

        CompletableFuture<Payload> unused =
                host.open("fails", new OutOfMemory()).propose(Payload.EMPTY);
        assertThat(exit.get(1, TimeUnit.MINUTES).code()).isEqualTo(Fault.Code.JVM_ERROR);
    }

    private static final class OutOfMemory implements StateMachine {
        @Override
        public Payload apply(Command command) {
            throw new OutOfMemoryError("thrown by the test");
        }

        @Override
        public Payload query(Payload query) {
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    private HostConfig config(String node) {
        return HostConfig.loader().environment(settings(node, "w")).load();
    }

    private Map<String, String> settings(String node, String witness) {
        return Map.of(
                "LOCKSTEP_CLUSTER",
                "shop",
                "LOCKSTEP_NODE",
                node,
                "LOCKSTEP_PEERS",
                String.join(",", addresses.get("n1"), addresses.get("n2"), addresses.get(witness)),
                "LOCKSTEP_WITNESSES",
                witness,
                "LOCKSTEP_STORAGE_DIRECTORY",
                directory.resolve(node).toString(),
                "LOCKSTEP_STORAGE_SEGMENT_BYTES",
                "1MiB",
                "LOCKSTEP_MEMORY_BYTES",
                node.equals(witness) ? "8MiB" : "64MiB",
                "LOCKSTEP_ELECTION_TIMEOUT",
                "500ms",
                "LOCKSTEP_ADMIN_LISTEN",
                "127.0.0.1:0",
                "LOCKSTEP_ADMIN_TOKEN",
                TOKEN);
    }
}
