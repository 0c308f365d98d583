package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the doctor against real hosts. */
@Tag("slow")
class DoctorCommandTest {
    private static final ConditionFactory SOON = await().atMost(Duration.ofSeconds(60));

    /** These depend on the machine that runs the test. */
    private static final String MACHINE = "sync,clock,disk,descriptors";

    @AutoClose private final HeldPorts ports = new HeldPorts();
    private final Map<String, RaftHost> hosts = new TreeMap<>();
    private final Set<String> quiescent = ConcurrentHashMap.newKeySet();
    private final AtomicInteger wakesAndWrites = new AtomicInteger();
    private final Map<String, String> environment = new HashMap<>();
    @TempDir Path directory;

    @AfterEach
    void stopAll() throws IOException {
        for (RaftHost host : hosts.values()) {
            host.close(Duration.ofSeconds(5));
        }
    }

    @Test
    void reportsRisksFromOneEndpointWithoutWakingOrWriting() throws Exception {
        Path certificate = SelfSigned.write(directory, "localhost");
        List<String> peers = new ArrayList<>();
        for (String node : List.of("n1", "n2", "n3")) {
            peers.add(ports.next(node));
        }
        ports.letHostsListen();
        for (String node : List.of("n1", "n2", "n3")) {
            start(node, String.join(",", peers), certificate)
                    .open("odd", new ClusterCommandsTest.Stateless());
        }
        environment.put(
                "LOCKSTEPCTL_ENDPOINTS", hosts.get("n1").extension(AdminServer.class).url());
        environment.put("LOCKSTEPCTL_CACERT", certificate.toString());
        run("status --wait").prints("VERSION", RaftHost.libraryVersion());
        SOON.untilAsserted(
                () -> {
                    assertThat(quiescent).hasSize(3);
                    int before = wakesAndWrites.get();
                    assertThat(
                                    run("doctor --skip backup," + MACHINE)
                                            .prints("no warnings")
                                            .out()
                                            .lines())
                            .containsExactly("Cluster test: no warnings.");
                    Run all = run("doctor --verbose").fails(1, "");
                    assertThat(all.out())
                            .contains(
                                    "ok [certificates] n1, n2, n3: the first certificate expires at",
                                    "no node schedules backups",
                                    "Remedy: ",
                                    "log syncs took",
                                    "volume has",
                                    "clocks differ by at most");
                    assertThat(wakesAndWrites).hasValue(before);
                });
        run("doctor --skip typo").fails(2, "there is no check 'typo'");

        for (String node : List.of("n1", "n2")) {
            hosts.get(node)
                    .open(
                            "even",
                            List.of(NodeId.of("n1"), NodeId.of("n2")),
                            new ClusterCommandsTest.Stateless());
        }
        List<String> perHost =
                HostFinding.CHECKS.stream().filter(check -> !check.equals("nodes")).toList();
        hosts.remove("n3").close(Duration.ofSeconds(5));
        SOON.untilAsserted(
                () ->
                        assertThat(run("doctor").fails(1, "").out())
                                .contains(
                                        "1 group has 2 voters",
                                        "WARNING [nodes] n3",
                                        "not checked " + perHost + " n3"));
        assertThat(run("doctor --json").fails(1, "").json().getAsJsonArray("findings").toString())
                .contains("NOT_CHECKED", "WARNING");

        hosts.remove("n2").close(Duration.ofSeconds(5));
        SOON.untilAsserted(
                () ->
                        assertThat(run("status").fails(1, "n2 is down").out())
                                .startsWith(
                                        "n2 and n3 are down or cut off from n1. Groups even and odd cannot serve without them.")
                                .contains(
                                        "Start n2 to restore service.",
                                        "2 critical findings",
                                        "16 checks")
                                .containsOnlyOnce("CRITICAL [nodes] n2")
                                .containsPattern("n3 +down or cut off +- +1 +- ")
                                .doesNotContain("CRITICAL [ready]", "lockstep status"));
    }

    private Run run(String words) {
        return Run.of(environment, words);
    }

    private RaftHost start(String node, String peers, Path certificate) throws IOException {
        RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node(node)
                        .peers(peers)
                        .options(
                                RaftOptions.defaults()
                                        .with()
                                        .sleepAfter(Duration.ofSeconds(2))
                                        .build())
                        .storage(FileStorage.in(directory.resolve(node)).withSegmentBytes(1 << 20))
                        .transport(NettyTransport.plaintext())
                        .listener(
                                new RaftListener() {
                                    @Override
                                    public void sleeps(GroupId group, boolean asleep) {
                                        if (asleep) {
                                            quiescent.add(node);
                                        } else {
                                            quiescent.remove(node);
                                            wakesAndWrites.incrementAndGet();
                                        }
                                    }
                                })
                        .metrics(
                                new RaftMetrics() {
                                    @Override
                                    public void logWritten(
                                            long waitNanos, long nanos, int writes, long bytes) {
                                        wakesAndWrites.incrementAndGet();
                                    }
                                })
                        .extension(
                                AdminServer.builder()
                                        .listen("localhost:0")
                                        .tls(TlsOptions.of(certificate, certificate))
                                        .build())
                        .start();
        hosts.put(node, host);
        return host;
    }
}
