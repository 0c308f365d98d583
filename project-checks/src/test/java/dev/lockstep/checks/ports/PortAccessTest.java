package dev.lockstep.checks.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.config.ConfigLoader;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Starts each port in each set-up, and compares who can use it with the table in SECURITY.md. */
@Tag("slow")
class PortAccessTest {
    static final String GROUP = "g";

    private static final int SETTINGS = 6;
    private static final HeldPorts PORTS = new HeldPorts();

    private static Certificates certificates;
    private static Map<String, ?> hostKeys;
    private static RaftHost host;
    private static Coordination coordination;

    private interface Attempt {
        boolean succeeds(Caller caller) throws Exception;
    }

    @BeforeAll
    static void startHost(@TempDir Path directory) throws Exception {
        certificates = new Certificates(directory);
        hostKeys = host(PORTS.next("n1"), directory.resolve("n1"));
        PORTS.letHostsListen();
        host = config().load().hostBuilder().start();
        host.open(GROUP, new Stateless()).awaitReady().join();
        coordination =
                Coordination.builder()
                        .clientName(AdminPort.NAME)
                        .leaseTtl(Duration.ofMinutes(5))
                        .open(host);
        coordination.lock(AdminPort.NAME).lock();
        coordination.map(AdminPort.NAME).put("k", AdminPort.NAME);
    }

    @AfterAll
    static void stopHost() throws IOException {
        coordination.close();
        host.close();
        PORTS.close();
    }

    static Map<String, ?> host(String peer, Path directory) {
        return Map.of(
                "cluster",
                "c",
                "node",
                "n1",
                "peers",
                peer,
                "storage",
                Map.of("directory", directory, "segment-bytes", 1 << 20));
    }

    private static ConfigLoader config() {
        return HostConfig.loader().map(hostKeys);
    }

    @ParameterizedTest
    @MethodSource("dev.lockstep.checks.ports.SetUp#all")
    void portAdmitsTheCallersThatTheTableNames(SetUp setUp, @TempDir Path directory)
            throws Exception {
        assertThat(observe(setUp, directory))
                .isEqualTo(rowOf(setUp).subList(SETTINGS, SETTINGS + 2));
    }

    @Test
    void everyRowOfTheTableIsTested() throws IOException {
        List<List<String>> used = new ArrayList<>();
        for (SetUp setUp : SetUp.all()) {
            used.add(rowOf(setUp));
        }
        assertThat(used).containsAll(table());
    }

    @ParameterizedTest
    @CsvSource({"true,could act as a peer", "false,Override trustedAuthorities"})
    void wrapperDoesNotHideACaThatPeersAndClientsShare(
            boolean forwardsAuthorities, String refusal, @TempDir Path directory)
            throws IOException {
        HostConfig config =
                HostConfig.loader()
                        .map(host(PORTS.next("n1"), directory))
                        .map(certificates.settings("tls.", SetUp.Tls.YES))
                        .load();
        PORTS.letHostsListen();
        Transport wrapper =
                forwardsAuthorities
                        ? new Wrapper(config.newTransport()) {
                            @Override
                            public List<X509Certificate> trustedAuthorities() {
                                return delegate.trustedAuthorities();
                            }
                        }
                        : new Wrapper(config.newTransport());
        try (RaftHost wrapped = config.hostBuilder().transport(wrapper).start()) {
            ClientServer.Builder server =
                    ClientServer.builder().listen("127.0.0.1:0").tls(config.tls().orElseThrow());
            assertThatThrownBy(() -> server.start(wrapped)).hasMessageContaining(refusal);
            server.clientCertificates(false).authorizer((_, _, _) -> false).start(wrapped).close();
        }
    }

    @ParameterizedTest
    @CsvSource({"YES,false", "NO_CLIENT_CERTIFICATES,true"})
    void certificateOfARemoteClientMakesNoOperator(SetUp.Tls clientTls, boolean isOperator)
            throws Exception {
        var operators = new SetUp(SetUp.Port.ADMIN, true, SetUp.Tls.YES, false, false, false);
        var clients = new SetUp(SetUp.Port.CLIENT, true, clientTls, true, false, false);
        try (OpenPort admin = new AdminPort(operators, certificates, config(), host);
                OpenPort client = new ClientPort(clients, certificates, config(), host)) {
            assertThat(client.reads(Caller.BOTH)).isTrue();
            assertThat(admin.writes(Caller.CERTIFICATE)).isEqualTo(isOperator);
        }
    }

    @ParameterizedTest
    @CsvSource({"true,token", "false,nobody"})
    void certificateFromAnotherCaCountsAsNone(boolean token, String needed) throws Exception {
        var setUp = new SetUp(SetUp.Port.ADMIN, true, SetUp.Tls.YES, token, false, false);
        try (AdminPort admin = new AdminPort(setUp, certificates, config(), host)) {
            admin.presentCertificateOf("stranger");
            assertThat(List.of(weakest(admin::reads), weakest(admin::writes))).containsOnly(needed);
        }
    }

    @Test
    void namingByHostAdmitsNoOtherHolderOfTheCa(@TempDir Path directory) throws Exception {
        var setUp = new SetUp(SetUp.Port.PEER, true, SetUp.Tls.YES, false, false, false);
        try (PeerPort peer = new PeerPort(setUp, certificates, directory, "host")) {
            assertThat(weakest(peer::writes)).isEqualTo("nobody");
        }
    }

    private static List<String> observe(SetUp setUp, Path directory) throws Exception {
        OpenPort started;
        try {
            started =
                    switch (setUp.port()) {
                        case PEER -> new PeerPort(setUp, certificates, directory);
                        case CLIENT -> new ClientPort(setUp, certificates, config(), host);
                        case ADMIN -> new AdminPort(setUp, certificates, config(), host);
                        case REDIS -> new RedisPort(setUp, certificates, directory);
                    };
        } catch (IllegalArgumentException | IOException refusal) {
            assertThat(refusal.getMessage())
                    .containsPattern("plaintext|unprotected|tls\\.trusted|token");
            return List.of("no start", "no start");
        }
        try (OpenPort port = started) {
            return List.of(weakest(port::reads), weakest(port::writes));
        }
    }

    /** Names the least that a caller needs. Exactly the callers who have that must succeed. */
    private static String weakest(Attempt attempt) throws Exception {
        List<Caller> admitted = new ArrayList<>();
        for (Caller caller : Caller.values()) {
            if (attempt.succeeds(caller)) {
                admitted.add(caller);
            }
        }
        if (admitted.isEmpty()) {
            return "nobody";
        }
        Caller weakest = admitted.getFirst();
        assertThat(admitted)
                .isEqualTo(
                        Stream.of(Caller.values())
                                .filter(each -> each.hasCredentialsOf(weakest))
                                .toList());
        return SetUp.words(weakest);
    }

    /** Returns the first row that matches. An empty cell matches every value. */
    private static List<String> rowOf(SetUp setUp) throws IOException {
        return table().stream()
                .filter(
                        row ->
                                IntStream.range(0, SETTINGS)
                                        .allMatch(
                                                i ->
                                                        row.get(i).isEmpty()
                                                                || row.get(i)
                                                                        .equals(
                                                                                setUp.cells()
                                                                                        .get(i))))
                .findFirst()
                .orElseThrow(() -> new AssertionError("SECURITY.md has no row for " + setUp));
    }

    private static List<List<String>> table() throws IOException {
        return Files.readAllLines(Path.of("..", "SECURITY.md")).stream()
                .filter(line -> line.matches("\\| (peer|client|admin|redis) \\|.*"))
                .map(line -> Stream.of(line.substring(1).split("\\|")).map(String::strip).toList())
                .toList();
    }

    /** Forwards only the abstract methods. */
    private static class Wrapper implements Transport {
        final Transport delegate;

        Wrapper(Transport delegate) {
            this.delegate = delegate;
        }

        @Override
        public void start(HostIdentity identity, Peers peers, Receiver receiver)
                throws IOException {
            delegate.start(identity, peers, receiver);
        }

        @Override
        public EventLoop loop() {
            return delegate.loop();
        }

        @Override
        public boolean send(NodeId to, Envelope envelope) {
            return delegate.send(to, envelope);
        }

        @Override
        public void flush() {
            delegate.flush();
        }

        @Override
        public void close() {
            delegate.close();
        }
    }

    private static final class Stateless implements StateMachine {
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
            return _ -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
