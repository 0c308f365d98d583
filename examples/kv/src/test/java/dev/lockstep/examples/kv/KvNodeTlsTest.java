package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests two running nodes that connect over TLS. */
@Timeout(180)
@Tag("slow")
class KvNodeTlsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir private Path directory;
    private List<PeerAddress> peers = List.of();
    private KeytoolCertificates certificates;
    private TlsOptions ofOne;
    private TlsOptions ofTwo;

    @BeforeEach
    void prepare() throws Exception {
        List<Integer> ports = TestPorts.reserve(2);
        peers =
                List.of(
                        PeerAddress.parse("n1=127.0.0.1:" + ports.get(0)),
                        PeerAddress.parse("n2=127.0.0.1:" + ports.get(1)));
        certificates = new KeytoolCertificates(directory);
        ofOne = certificates.issue("n1");
        ofTwo = certificates.issue("n2");
    }

    private KvNode start(String node, TlsOptions tls) throws IOException {
        return start(node, tls, peers);
    }

    /** Starts a node that accepts only the given peers. The initial voters are n1 and n2. */
    private KvNode start(String node, TlsOptions tls, List<PeerAddress> known) throws IOException {
        InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        return KvNode.start(
                new KvNode.Config(
                        new ClusterId("tls"),
                        NodeId.of(node),
                        known,
                        peers.stream().map(PeerAddress::node).toList(),
                        FileStorage.in(directory.resolve(node)),
                        anyPort,
                        anyPort,
                        tls,
                        true,
                        KvNode.options(Duration.ofSeconds(3))));
    }

    private static String metrics(KvNode node) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.httpPort())) {
            socket.getOutputStream()
                    .write("GET /metrics HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void tlsClusterReportsCertificateExpiryAndNamesItsThreads() throws Exception {
        Set<Thread> others = Thread.getAllStackTraces().keySet();
        try (KvNode one = start("n1", ofOne);
                KvNode two = start("n2", ofTwo);
                RespClient ofOne = RespClient.connect(one.redisPort(), TIMEOUT);
                RespClient ofTwo = RespClient.connect(two.redisPort(), TIMEOUT)) {
            assertThat(ofOne.call("SET", "k", "v")).isEqualTo(Reply.ok());
            assertThat(ofTwo.call("GET", "k")).isEqualTo(Reply.bulk("v"));
            assertThat(ofTwo.call("WAIT", "1", "20000")).isEqualTo(Reply.of(1));

            // 30 days are 2.592 million seconds.
            assertThat(metrics(one))
                    .containsPattern("\nlockstep_certificate_left_seconds\\S+ 259\\d{4}\\.0");

            assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> !others.contains(thread))
                    .extracting(Thread::getName)
                    .isNotEmpty()
                    .allMatch(name -> name.matches("(lockstep|redis|http)-.+"));
        }
    }

    @Test
    void unlistedNodeIsRefusedDespiteATrustedCertificate() throws Exception {
        TlsOptions ofThree = certificates.issue("n3"); // issued first, so that the others trust it
        List<PeerAddress> known = new ArrayList<>(peers);
        known.add(PeerAddress.parse("n3=127.0.0.1:" + TestPorts.reserve(1).get(0)));
        try (KvNode one = start("n1", ofOne);
                KvNode two = start("n2", ofTwo);
                KvNode unlisted = start("n3", ofThree, known);
                RespClient client = RespClient.connect(two.redisPort(), TIMEOUT)) {
            for (KvNode node : List.of(one, two, unlisted)) {
                await().atMost(TIMEOUT)
                        .until(() -> metrics(node).contains("code=\"PEER_AUTH_FAILED\""));
            }
            assertThat(client.call("SET", "k", "v")).isEqualTo(Reply.ok());
        }
    }
}
