package dev.lockstep.raft.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.health.ResourceChecks;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.PortCertificates;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.StoreReport;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that status, doctor, the dashboard, Actuator and the metrics show the same findings. */
@Tag("slow")
class FindingsTest {
    private static final ConditionFactory SOON =
            await().pollDelay(Duration.ZERO).atMost(Duration.ofSeconds(90));
    private static final List<String> THREE = List.of("n1", "n2", "n3");
    private static final String EXPIRED =
            """
            -----BEGIN CERTIFICATE-----
            MIIBOTCB4aADAgECAgg5iakx7MAnYTAKBggqhkjOPQQDAjASMRAwDgYDVQQDEwdl
            eHBpcmVkMB4XDTIwMDEwMTEzMDUyMVoXDTIwMDEwMjEzMDUyMVowEjEQMA4GA1UE
            AxMHZXhwaXJlZDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABIqVK0hDtD2MeCo+
            hCZJXI0qMSH2dm/H+ZHAXfYpo5u94P+7K/ITe2hJZOa5PZt1vqQDoBxKXUAOe6r0
            LzyA8u+jITAfMB0GA1UdDgQWBBQturspaV19rDMYkJUU2Jli9k82CjAKBggqhkjO
            PQQDAgNHADBEAiBphqdSyd5o7YUq0a2AXLmVxMUS3y//juubhfdEP8HMBAIgBHaV
            jz2BtbdIJFYkaI7IYzNbpfRn6PVL4EyVaESQa90=
            -----END CERTIFICATE-----
            """;

    @TempDir Path directory;
    private ObservedCluster cluster;
    private final CompletableFuture<Void> unblocked = new CompletableFuture<>();
    private HttpServer proxy;

    /** A finding that some node must have. */
    private record Expected(String check, String severity, String text) {}

    private static class Stateless implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    @BeforeEach
    void createCluster() throws IOException {
        cluster = new ObservedCluster(directory);
    }

    @AfterEach
    void stopCluster() throws IOException {
        unblocked.complete(null);
        if (proxy != null) {
            proxy.stop(0);
        }
        cluster.close();
    }

    @Test
    void everyFaultCodeAndEveryRiskIsInAllViews() throws Exception {
        List<Expected> all = new ArrayList<>();
        List<String> four = List.of("n1", "n2", "n3", "n4");
        for (String node : four) {
            cluster.start(node, four, builder -> configure(node, builder))
                    .open("main", new Stateless());
        }
        cluster.hosts.get("n1").group("main").awaitReady().join();
        plantFaults(all);
        plantRisks(all);
        assertThat(all.stream().map(Expected::check)).containsAll(HostFinding.CHECKS);

        SOON.untilAsserted(
                () -> {
                    List<Map<String, String>> actuator = new ArrayList<>();
                    StringBuilder metrics = new StringBuilder();
                    for (String node : THREE) {
                        actuator.addAll(cluster.actuator(node));
                        metrics.append(cluster.metrics(node));
                    }
                    for (Expected each : all) {
                        assertThat(actuator).as("%s", each).anyMatch(found -> is(each, found));
                        assertThat(metrics).containsPattern(series(each));
                    }
                    for (String code : HostFinding.CODES) {
                        assertThat(metrics)
                                .containsPattern(
                                        "lockstep_faults_active.code=\"" + code + "\"\\S+ [1-9]");
                    }
                    assertThat(metrics)
                            .containsPattern("lockstep_timers_overdue_seconds\\S+n1\\S+ [1-9]")
                            .containsPattern("lockstep_disk_free_bytes\\S+n1\\S+log\\S+ 1024.0")
                            .containsPattern("lockstep_certificate_left_seconds\\S+n1\\S+ -");
                    for (String command : List.of("status", "doctor")) {
                        ObservedCluster.Run run = cluster.lockstep(command);
                        assertThat(run.exit()).isEqualTo(1);
                        all.forEach(each -> assertThat(run.out()).containsPattern(lines(each)));
                    }
                });
        SOON.untilAsserted(
                () ->
                        cluster.dashboard("n1")
                                .ifPresent(
                                        page ->
                                                assertThat(page)
                                                        .contains(
                                                                all.stream()
                                                                        .map(Expected::text)
                                                                        .toList())));
    }

    private void configure(String node, RaftHost.Builder builder) {
        builder.options(RaftOptions.defaults().with().compareStateEvery(5).build());
        builder.zone(node.equals("n3") ? "west" : "east");
        if (node.equals("n2")) {
            builder.extension(ScheduledBackups.to(directory.resolve("absent")).build());
        }
    }

    private void plantFaults(List<Expected> all) {
        RaftHost n1 = cluster.hosts.get("n1");
        List<NodeId> alone = List.of(NodeId.of("n1"));
        n1.open(
                "late",
                alone,
                new Stateless() {
                    @Override
                    public ScheduledCommand<Payload> nextScheduledPayload() {
                        throw new IllegalStateException("planted");
                    }
                });
        all.add(new Expected("timers", "WARNING", "timers are overdue in group late"));
        for (Fault.Code code : Fault.Code.values()) {
            n1.open(ObservedCluster.FAULTY + code, alone, new Stateless());
            String severity = code == Fault.Code.FOUNDING_WAITS ? "WARNING" : "CRITICAL";
            all.add(new Expected("faults", severity, code + ": planted"));
        }

        RaftGroup failing =
                n1.open(
                        "failing",
                        alone,
                        new Stateless() {
                            @Override
                            public SnapshotSource snapshot() {
                                throw new IllegalStateException("planted");
                            }

                            @Override
                            public Map<String, QuotaUse> quotas() {
                                return Map.of("data", new QuotaUse(90, 100));
                            }
                        });
        failing.propose(Payload.EMPTY).join();
        assertThat(failing.snapshot()).failsWithin(Duration.ofSeconds(60));
        all.add(new Expected("faults", "WARNING", "group failing: SNAPSHOT_FAILED"));
        all.add(new Expected("quota", "WARNING", "of the data quota is used in group failing"));

        n1.open("corrupt", alone, new CorruptStore());
        all.add(new Expected("faults", "CRITICAL", "group corrupt: STORE_CORRUPT"));

        List<NodeId> pair = List.of(NodeId.of("n1"), NodeId.of("n2"));
        for (NodeId node : pair) {
            cluster.hosts
                    .get(node.value())
                    .open(
                            "split",
                            pair,
                            new Stateless() {
                                @Override
                                public OptionalLong stateHash() {
                                    return OptionalLong.of(pair.indexOf(node));
                                }
                            });
        }
        for (int i = 0; i < 20; i++) {
            n1.group("split").propose(Payload.EMPTY).join();
        }
        all.add(new Expected("faults", "CRITICAL", "group split: STATES_DIFFER"));
        all.add(new Expected("voters", "WARNING", "1 group has 2 voters"));

        RaftGroup stuck =
                cluster.hosts
                        .get("n3")
                        .open(
                                "stuck",
                                List.of(NodeId.of("n3")),
                                new Stateless() {
                                    @Override
                                    public Payload apply(Command command) {
                                        unblocked.join();
                                        return Payload.EMPTY;
                                    }
                                });
        stuck.awaitReady().join();
        CompletableFuture<?> unused = stuck.propose(Payload.EMPTY);
        all.add(new Expected("faults", "WARNING", "LOOP_STALLED"));
        all.add(new Expected("ready", "CRITICAL", "stuck has a state machine that is stuck"));
    }

    private static final class CorruptStore extends Stateless implements DurableStateMachine {
        @Override
        public List<Note> open() {
            return List.of();
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> notes) {}

        @Override
        public void sync() {}

        @Override
        public void clear() {}

        @Override
        public StoreReport storeReport() {
            return new StoreReport(null, "planted");
        }
    }

    private void plantRisks(List<Expected> all) throws Exception {
        RaftHost n1 = cluster.hosts.get("n1");
        cluster.stop("n4");
        all.add(new Expected("nodes", "WARNING", "no connection to the member n4"));
        all.add(new Expected("nodes", "WARNING", "it cannot be asked"));
        all.add(new Expected("zones", "WARNING", "would not survive the loss of zone east"));
        all.add(new Expected("backup", "WARNING", "The last attempt failed"));

        cluster.freeBytes.put("n1", 1024L);
        all.add(new Expected("disk", "WARNING", "volume has 0 MiB free of 100.0 GiB"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx-----x"));
        Files.setPosixFilePermissions(
                directory.resolve("n1"), PosixFilePermissions.fromString("rwx---r--"));
        all.add(new Expected("permissions", "WARNING", "is open to all local users"));

        var expired =
                (X509Certificate)
                        CertificateFactory.getInstance("X.509")
                                .generateCertificate(
                                        new ByteArrayInputStream(EXPIRED.getBytes(UTF_8)));
        Runnable unusedPort =
                n1.reportCertificates(
                        () -> new PortCertificates("shop", List.of(expired), List.of()));
        all.add(new Expected("certificates", "CRITICAL", "certificate CN=expired expired"));

        n1.changeOptions(Map.of("snapshot-compression", "true"), List.of());
        all.add(new Expected("options", "WARNING", "a restart discards the run-time value"));
        all.add(new Expected("options", "WARNING", "snapshot-compression differs"));
        cluster.hosts.get("n2").drain().join();
        all.add(new Expected("ready", "WARNING", "this host is drained"));

        // A test cannot use up the process's descriptors, or slow its disk without elections.
        Runnable unusedSource =
                n1.reportFindings(
                        () ->
                                List.of(
                                        ResourceChecks.descriptors(701, OptionalLong.of(1000)),
                                        ResourceChecks.sync(null, 501, 1000),
                                        HostFinding.warning("comparison", "not compared", "Wait."),
                                        HostFinding.warning("shop", "no stock", "Order more.")));
        all.add(new Expected("descriptors", "WARNING", "701 of 1000 file descriptors"));
        all.add(new Expected("sync", "WARNING", "a write has waited 501 ms"));
        all.add(new Expected("comparison", "WARNING", "not compared"));
        all.add(new Expected("shop", "WARNING", "no stock"));

        misreportVersionAndClock("n3");
        all.add(new Expected("versions", "WARNING", "versions differ"));
        all.add(new Expected("clock", "WARNING", "clocks differ by at least"));
    }

    private void misreportVersionAndClock(String node) throws IOException {
        String endpoint = cluster.url(node);
        proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext(
                "/",
                exchange -> {
                    byte[] body =
                            ObservedCluster.get(endpoint + exchange.getRequestURI())
                                    .replace(RaftHost.libraryVersion(), "99.0")
                                    .replaceAll("(\"(?:received|sent)Millis\": ?)\\d+", "$10")
                                    .getBytes(UTF_8);
                    exchange.sendResponseHeaders(200, body.length);
                    try (var out = exchange.getResponseBody()) {
                        out.write(body);
                    }
                });
        proxy.start();
        cluster.hosts
                .get(node)
                .advertise("admin", "http://127.0.0.1:" + proxy.getAddress().getPort());
    }

    private static boolean is(Expected expected, Map<String, String> found) {
        return found.get("check").equals(expected.check)
                && found.get("severity").equals(expected.severity)
                && found.get("message").contains(expected.text)
                && found.containsKey("remedy");
    }

    private static String series(Expected each) {
        return "lockstep_findings.check=\"%s\",\\S+severity=\"%s\". [1-9]"
                .formatted(
                        HostFinding.CHECKS.contains(each.check) ? each.check : "application",
                        each.severity.toLowerCase(Locale.ROOT));
    }

    private static String lines(Expected each) {
        return "%s .%s. .*%s.*\\R  Remedy: \\w"
                .formatted(each.severity, each.check, Pattern.quote(each.text));
    }

    @Test
    void healthyClusterIsSilentAfterEachRoutineOperation() throws Exception {
        for (String node : THREE) {
            startHealthy(node, THREE).open("main", new Stateless());
        }
        cluster.hosts.get("n1").group("main").propose(Payload.EMPTY).join();
        awaitSilence();
        for (String operation :
                List.of(
                        "snapshot",
                        "transfer n2",
                        "drain n2;drain --undo n2",
                        "balance",
                        "backup " + directory.resolve("manual"),
                        "options set snapshot-compression=true;options reset snapshot-compression")) {
            Stream.of(operation.split(";", -1)).forEach(this::succeed);
            awaitSilence();
        }
        cluster.stop("n2");
        startHealthy("n2", THREE).open("main", new Stateless());
        awaitSilence();

        cluster.stop("n3");
        startHealthy("n4", List.of("n1", "n2", "n4"))
                .open("main", List.of(NodeId.of("n1"), NodeId.of("n2")), new Stateless());
        SOON.until(() -> cluster.lockstep("status").out().contains("n4"));
        succeed("members replace n3 n4");
        awaitSilence();
        assertThat(cluster.dashboard("n1").orElse(""))
                .doesNotContain("Start the node", "no connection");
    }

    private RaftHost startHealthy(String node, List<String> peers) throws IOException {
        Path backups = Files.createDirectories(directory.resolve("backups"));
        return cluster.start(
                node,
                peers,
                builder -> {
                    builder.zone("zone-of-" + node);
                    if (node.equals("n1")) {
                        builder.extension(ScheduledBackups.to(backups).build());
                    }
                });
    }

    private void succeed(String command) {
        ObservedCluster.Run run = cluster.lockstep(command);
        assertThat(run.exit()).as("%s: %s", command, run.out()).isZero();
    }

    /** Ignores the speed of syncs, which depends on the machine. */
    private void awaitSilence() {
        SOON.untilAsserted(
                () -> {
                    succeed("doctor --skip sync");
                    ObservedCluster.Run status = cluster.lockstep("status");
                    assertThat(status.exit()).isZero();
                    assertThat(status.out()).doesNotContainPattern("(WARNING|CRITICAL) (?!.sync)");
                    for (String node : cluster.hosts.keySet()) {
                        assertThat(cluster.actuator(node))
                                .filteredOn(each -> !each.get("check").equals("sync"))
                                .noneMatch(each -> each.containsKey("remedy"));
                        assertThat(cluster.metrics(node))
                                .doesNotContainPattern(
                                        "lockstep_findings.check=\"(?!sync)\\S+(warning|critical)\". [1-9]");
                    }
                });
    }
}
