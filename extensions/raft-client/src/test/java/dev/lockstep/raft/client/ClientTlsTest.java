package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.failure;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.DataInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class ClientTlsTest {
    private static final Payload X = Payload.of("x");
    private final Map<String, KeyPair> keys = new HashMap<>();
    @TempDir Path directory;
    private TestCluster cluster;
    private Path peerCa;
    private Path clientCa;
    private TlsOptions host;
    private TlsOptions billing;

    @BeforeEach
    void start() throws Exception {
        peerCa = issue("peer-ca", "peer-ca");
        clientCa = issue("client-ca", "client-ca");
        host = TlsOptions.of(issue("n1", "peer-ca"), peerCa);
        billing = TlsOptions.of(issue("billing", "client-ca"), peerCa);
        cluster = new TestCluster(directory);
        cluster.transports = node -> NettyTransport.tls(node.equals("n1") ? host : billing);
        cluster.start("n1");
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    @Test
    void renewalKeepsTheCertificateAndDropsTheOldTokensRights() throws Exception {
        Authorizer authorizer =
                (caller, group, operation) ->
                        caller.name().equals("CN=billing") && !caller.hasToken("barred");
        String seed =
                cluster.serve(
                        "n1",
                        ClientServer.builder()
                                .tls(host.withTrusted(clientCa))
                                .authorizer(authorizer));
        RaftClient client = cluster.client(seeded(seed).tls(billing).token("old"));
        client.group("g").propose(X).get();
        client.renewToken("new");
        assertThat(client.group("g").propose(X).get().asLong()).isEqualTo(2);
        client.renewToken("barred");
        assertThat(failure(client.group("g").propose(X))).hasMessageContaining("not authorized");
    }

    @Test
    void clientCertificateIsAcceptedOnlyOnTheClientPort() throws Exception {
        String seed =
                cluster.serve(
                        "n1",
                        ClientServer.builder()
                                .tls(host.withTrusted(clientCa))
                                .authorizer(
                                        (client, group, operation) ->
                                                client.name().equals("CN=billing")));
        assertThat(cluster.remote(seeded(seed).tls(billing)).propose(X).get().asLong())
                .isEqualTo(1);
        for (RaftClient.Builder refused :
                List.of(
                        seeded(seed).tls(peerCa),
                        seeded(seed).tls(host),
                        seeded(seed).tls(billing.withTrusted(clientCa)))) {
            assertThat(failure(cluster.remote(refused).propose(X)))
                    .isInstanceOf(NotDone.class)
                    .hasMessageContainingAll("TLS handshake failed", "not a peer port");
        }

        cluster.reserve("billing");
        cluster.host("billing");
        until(() -> cluster.hosts.get("n1").status().toString().contains("CN=billing"));
        assertThat(cluster.hosts.get("n1").status().toString())
                .contains("PEER_AUTH_FAILED", "isn't trusted");
    }

    @Test
    void clientSendsTheNameThatItDials() throws Exception {
        try (ServerSocket proxy = new ServerSocket(0, 5, InetAddress.getByName("localhost"))) {
            var unused =
                    cluster.remote(seeded("localhost:" + proxy.getLocalPort()).tls(peerCa))
                            .propose(X);
            try (Socket client = proxy.accept()) {
                DataInputStream in = new DataInputStream(client.getInputStream());
                in.skipNBytes(3);
                assertThat(
                                new String(
                                        in.readNBytes(in.readUnsignedShort()),
                                        StandardCharsets.ISO_8859_1))
                        .contains("localhost");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "false, 50524f585920554e4b4e4f574e0d0a, 'PROXY protocol, version 1'",
        "true, 50524f585920554e4b4e4f574e0d0a, 'PROXY protocol, version 1'",
        "false, 0d0a0d0a000d0a515549540a20000000, 'PROXY protocol, version 2'",
        "true, 0d0a0d0a000d0a515549540a20000000, 'PROXY protocol, version 2'",
        "true, 0000001501020304, 'in plaintext, but this port requires TLS'"
    })
    void logNamesAWrongProtocol(boolean tls, String hex, String cause) throws Exception {
        ClientServer.Builder server = ClientServer.builder();
        Address port =
                Address.parse(
                        cluster.serve("n1", tls ? server.tls(host.withTrusted(clientCa)) : server));
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        Logger log = (Logger) ServerRuntime.LOG;
        Level before = log.getLevel();
        log.setLevel(Level.WARN);
        log.addAppender(lines);
        try (Socket client = new Socket(port.host(), port.port())) {
            client.getOutputStream().write(HexFormat.of().parseHex(hex));
            until(() -> !lines.list.isEmpty());
            assertThat(lines.list.get(0).getFormattedMessage()).contains(cause).doesNotContain(hex);
        } finally {
            log.detachAppender(lines);
            log.setLevel(before);
        }
    }

    @Test
    void serverRefusesAClientCaThatPeersTrust() throws Exception {
        for (Path shared : List.of(peerCa, issue("intermediate-ca", "peer-ca"))) {
            assertThatThrownBy(
                            () ->
                                    cluster.serve(
                                            "n1",
                                            ClientServer.builder().tls(host.withTrusted(shared))))
                    .hasMessageContaining("could act as a peer");
        }
        String seed = cluster.serve("n1", ClientServer.builder().tls(host.withTrusted(clientCa)));
        Files.writeString(peerCa, Files.readString(peerCa) + Files.readString(clientCa));
        ((NettyTransport) cluster.hosts.get("n1").transport()).reloadCertificates();
        assertThat(failure(cluster.remote(seeded(seed).tls(billing)).propose(X)))
                .hasMessageContaining("could act as a peer");
    }

    @Test
    void tokensReplaceClientCertificates() throws Exception {
        ClientServer.Builder server = ClientServer.builder().tls(host).clientCertificates(false);
        assertThatThrownBy(() -> cluster.serve("n1", server))
                .hasMessageContaining("set an authorizer");
        String seed =
                cluster.serve(
                        "n1",
                        server.authorizer((client, group, operation) -> client.hasToken("right")));
        assertThat(
                        cluster.remote(seeded(seed).tls(peerCa).token("right"))
                                .propose(X)
                                .get()
                                .asLong())
                .isEqualTo(1);
        assertThat(failure(cluster.remote(seeded(seed).tls(peerCa).token("wrong")).propose(X)))
                .hasMessageContaining("not authorized");
    }

    @Test
    void certificateMustNameTheNodeOrTheDialledHost() throws Exception {
        TlsOptions wrong = TlsOptions.of(issue("elsewhere", "peer-ca"), clientCa);
        String seed = cluster.serve("n1", ClientServer.builder().tls(wrong));
        assertThat(failure(cluster.remote(seeded(seed).tls(billing)).propose(X)))
                .hasMessageContaining("names neither node n1 nor 127.0.0.1");
        cluster.servers.get("n1").close();

        TlsOptions right = TlsOptions.of(issue("LOCALHOST", "peer-ca"), clientCa);
        seed = cluster.serve("n1", ClientServer.builder().tls(right).advertise("localhost:0"));
        assertThat(failure(cluster.remote(seeded(seed).tls(billing)).propose(X))).isNull();
    }

    /** Writes a certificate, with its key unless the name ends in "-ca". */
    private Path issue(String name, String issuer) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        KeyPair pair = generator.generateKeyPair();
        keys.put(name, pair);
        boolean ca = name.endsWith("-ca");
        Instant now = Instant.now();
        byte[] certificate =
                new JcaX509v3CertificateBuilder(
                                new X500Name("CN=" + issuer),
                                BigInteger.valueOf(keys.size()),
                                Date.from(now.minusSeconds(60)),
                                Date.from(now.plus(Duration.ofDays(30))),
                                new X500Name("CN=" + name),
                                pair.getPublic())
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(ca))
                        .addExtension(
                                Extension.subjectAlternativeName,
                                false,
                                new GeneralNames(new GeneralName(GeneralName.dNSName, name)))
                        .build(
                                new JcaContentSignerBuilder("SHA256withECDSA")
                                        .build(keys.get(issuer).getPrivate()))
                        .getEncoded();
        return Files.writeString(
                directory.resolve(name + ".pem"),
                pem("CERTIFICATE", certificate)
                        + (ca ? "" : pem("PRIVATE KEY", pair.getPrivate().getEncoded())));
    }

    private static String pem(String label, byte[] der) {
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
                .formatted(label, Base64.getMimeEncoder().encodeToString(der), label);
    }
}
