package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLException;
import org.bouncycastle.asn1.x509.GeneralName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Who can't prove by a certificate that it is the node that it says is refused, by name. */
@ParameterizedClass
@EnumSource(
        value = SslProvider.class,
        names = {"JDK", "OPENSSL"})
class TlsTest extends LeakChecked {
    @TempDir private Path folder;
    @Parameter private SslProvider provider;

    private final TestNet net = new TestNet("n1", "n2", "n3");
    private TestAuthority authority;

    @BeforeEach
    void found() throws Exception {
        assumeTrue(provider == SslProvider.JDK || OpenSsl.isAvailable(), "no OpenSSL here");
        authority = new TestAuthority(folder.resolve("authority"), "authority of the cluster");
    }

    @AfterEach
    void closeAll() {
        net.close();
    }

    private TestHost start(String node, TlsOptions tls) throws IOException {
        return net.start(Samples.identity(node, 1), TestNet.FAST, tls, provider);
    }

    private static void assertTalk(TestHost one, TestHost other) {
        int before = other.received.size();
        assertThat(one.send(other.node.value(), Samples.append(one.node.value(), 1, Payload.of(1))))
                .isTrue();
        other.awaitReceived(before + 1);
    }

    /** Both are told of it, with both names, and not connected. */
    private static void assertRefused(TestHost one, TestHost other, String... texts) {
        for (TestHost host : new TestHost[] {one, other}) {
            TestHost peer = host == one ? other : one;
            host.awaitEvent("refused " + peer.node);
            assertThat(host.refusals)
                    .allSatisfy(
                            fault ->
                                    assertThat(fault.code()).isEqualTo(Fault.Code.PEER_AUTH_FAILED))
                    .anySatisfy(
                            fault ->
                                    assertThat(fault.message())
                                            .contains(one.node.value(), other.node.value()));
            assertThat(host.events).noneMatch(event -> event.startsWith("connected"));
        }
        for (String text : texts) {
            await("'" + text + "' in a refusal")
                    .untilAsserted(
                            () ->
                                    assertThat(one.refusals)
                                            .anySatisfy(
                                                    fault ->
                                                            assertThat(fault.message())
                                                                    .contains(text)));
        }
    }

    @Test
    @Tag("slow")
    void hostsWithTheSameCaExchangeMessagesOfAnySize() throws Exception {
        TestHost n1 = start("n1", authority.issue("n1"));
        TestHost n2 =
                start(
                        "n2",
                        authority.issue(
                                "n2",
                                GeneralName.uniformResourceIdentifier,
                                "lockstep://test/n2",
                                Duration.ofDays(30)));
        n1.awaitEvent("connected n2");
        n2.awaitEvent("connected n1");
        assertTalk(n1, n2);
        assertTalk(n2, n1);
        byte[] bytes = new byte[20 << 20];
        new Random(1).nextBytes(bytes);
        assertThat(n1.send("n2", Samples.append("n1", 2, Payload.wrap(bytes)))).isTrue();
        // The JDK's cipher needs seconds of CPU without the optimizing compiler.
        await().atMost(Duration.ofMinutes(1)).until(() -> n2.received.size() >= 2);
        assertThat(n2.received.get(1)).isEqualTo(Samples.append("n1", 2, Payload.wrap(bytes)));
        assertThat(n1.refusals).isEmpty();
        assertThat(n2.refusals).isEmpty();
    }

    @Test
    @Tag("slow")
    void aCertificateOfAnotherAuthorityIsRefused() throws Exception {
        TestAuthority stranger = new TestAuthority(folder.resolve("stranger"), "a stranger");
        TestHost n1 = start("n1", authority.issue("n1"));
        TestHost n2 = start("n2", stranger.issue("n2"));
        assertRefused(n1, n2, "CN=n2", "CN=a stranger", "isn't trusted");
    }

    @Test
    void theCertificateOfAnotherNodeIsRefused() throws Exception {
        TestHost n1 = start("n1", authority.issue("n1"));
        // Its own host thinks that it fits, and the others don't.
        TestHost n2 =
                start("n2", authority.issue("n3").withNaming((certificate, cluster, node) -> true));
        assertRefused(n1, n2, "its certificate names [DNS:n3]");
    }

    @Test
    @Tag("slow")
    void rejectionOfABootIsNotAcceptedFromTheWrongCertificate() throws Exception {
        TestHost n2 =
                start("n2", authority.issue("n3").withNaming((certificate, cluster, node) -> true));
        n2.memory = (peer, verdict) -> verdict.accept(peer.conflictWith(peer.next(7)));
        TestHost n1 = start("n1", authority.issue("n1"));
        await().until(
                        () ->
                                n2.refusals.stream()
                                        .anyMatch(
                                                fault -> fault.code() == Fault.Code.LOG_REVERTED));
        long refused = n1.counters().connectionsRefused();
        await().until(() -> n1.counters().connectionsRefused() > refused + 4);
        assertThat(n1.refusals).extracting(Fault::code).containsOnly(Fault.Code.PEER_AUTH_FAILED);
    }

    @Test
    @Tag("slow")
    void validCertificateDoesNotBypassListedPeersOnly() throws Exception {
        NettyOptions listed = TestNet.FAST.with().listedPeersOnly(true).build();
        TestHost n1 = net.start(Samples.identity("n1", 1), listed, authority.issue("n1"), provider);
        TestHost n9 = net.startKnowing("n9", authority.issue("n9"), provider, "n1");
        n9.awaitEvent("refused n1");
        n1.awaitEvent("refused null"); // it is none of the peers
        for (TestHost host : new TestHost[] {n1, n9}) {
            Fault fault = host.refusals.get(0);
            assertThat(fault.code()).isEqualTo(Fault.Code.PEER_AUTH_FAILED);
            assertThat(fault.message()).contains("node n9", "is not in the peer list of n1");
            assertThat(host.events).noneMatch(event -> event.startsWith("connected"));
        }
        TestHost n2 = start("n2", authority.issue("n2"));
        n1.awaitEvent("connected n2");
        n2.awaitEvent("connected n1");
        assertTalk(n1, n2);
    }

    @Test
    @Tag("slow")
    void expiredCertificateIsRefusedAndItsRenewalAcceptedWithoutARestart() throws Exception {
        TestHost n1 = start("n1", authority.issue("n1"));
        TlsOptions expired =
                authority
                        .issue("n2", GeneralName.dNSName, "n2", Duration.ofHours(-1))
                        .withReloadInterval(Duration.ofMillis(10));
        TestHost n2 = start("n2", expired);
        assertRefused(n1, n2, "CN=n2", "expired on");

        authority.issue("n2");
        n1.awaitEvent("connected n2");
        n2.awaitEvent("connected n1");
        assertTalk(n2, n1);
    }

    @Test
    @Tag("slow")
    void plaintextAndTlsRefuseEachOther() throws Exception {
        TestHost n1 = start("n1", authority.issue("n1"));
        TestHost n2 = start("n2", null);
        assertRefused(n1, n2, "does not use TLS, but", "in plaintext");
        assertRefused(n2, n1, "requires TLS", "with TLS");
    }

    @Test
    @Tag("slow")
    void peerSendsTheNameThatItDials() throws Exception {
        try (ServerSocket proxy = RawPeer.listen()) {
            net.name("n2", (InetSocketAddress) proxy.getLocalSocketAddress());
            start("n1", authority.issue("n1"));
            try (Socket peer = proxy.accept()) {
                DataInputStream in = new DataInputStream(peer.getInputStream());
                in.skipNBytes(3);
                assertThat(
                                new String(
                                        in.readNBytes(in.readUnsignedShort()),
                                        StandardCharsets.ISO_8859_1))
                        .contains("n2.test");
            }
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "false, 50524f585920554e4b4e4f574e0d0a, 'PROXY protocol, version 1'",
        "true, 0d0a0d0a000d0a515549540a20000000, 'PROXY protocol, version 2'",
        "true, 0000001501020304, 'in plaintext, but this port requires TLS'"
    })
    void logNamesAWrongProtocol(boolean tls, String hex, String cause) throws Exception {
        TestHost n1 = start("n1", tls ? authority.issue("n1") : null);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        Logger log = (Logger) TransportLog.LOG;
        Level before = log.getLevel();
        log.setLevel(Level.WARN);
        log.addAppender(lines);
        try (RawPeer other = RawPeer.dial(n1.address())) {
            other.send(HexFormat.of().parseHex(hex));
            other.awaitEnd();
            assertThat(lines.list).anyMatch(line -> line.getFormattedMessage().contains(cause));
            assertThat(n1.refusals).isEmpty();
        } finally {
            log.detachAppender(lines);
            log.setLevel(before);
        }
    }

    @Test
    @Tag("slow")
    void certificatesRotateUnderTrafficWithoutDisconnects() throws Exception {
        TlsOptions options = authority.issue("n1");
        TestHost n1 = start("n1", options);
        TestHost n2 = start("n2", authority.issue("n2"));
        n1.awaitEvent("connected n2");
        n2.awaitEvent("connected n1");
        Instant before = n1.transport.certificateExpiry();
        for (int i = 1; i <= 5; i++) {
            authority.issue("n1", GeneralName.dNSName, "n1", Duration.ofDays(30 + i));
            n1.transport.reloadCertificates();
            assertTalk(n1, n2);
            assertTalk(n2, n1);
        }
        assertThat(n1.transport.certificateExpiry()).isAfter(before.plus(Duration.ofDays(4)));
        TestHost n3 = start("n3", authority.issue("n3")); // a new connection, by the new one
        n1.awaitEvent("connected n3");
        n3.awaitEvent("connected n1");
        assertThat(n1.events).doesNotContain("disconnected n2");
        assertThat(n2.events).doesNotContain("disconnected n1");
    }

    @Test
    @Tag("slow")
    void unusableFilesAreReportedAndTheOldOnesStayInUse() throws Exception {
        TlsOptions options = authority.issue("n1");
        TestHost n1 = start("n1", options);
        Instant before = n1.transport.certificateExpiry();
        String key = Files.readString(options.privateKey());

        Files.writeString(options.privateKey(), "garbage");
        assertKept(n1, "n1.key can't be used", "openssl pkcs8");
        authority.issue("n2"); // another pair
        Files.copy(
                authority.options("n2").privateKey(),
                options.privateKey(),
                StandardCopyOption.REPLACE_EXISTING);
        assertKept(n1, "n1.key can't be used", "does not match the certificate");
        Files.writeString(options.privateKey(), key);
        n1.transport.reloadCertificates();

        authority.issue("n1", GeneralName.dNSName, "n1", Duration.ofHours(-1));
        assertKept(n1, "n1.crt can't be used", "expired on");
        authority.issue("n1", GeneralName.dNSName, "n1", Duration.ofDays(91)); // from tomorrow on
        assertKept(n1, "n1.crt can't be used yet", "isn't valid before");
        authority.issue("n1", GeneralName.dNSName, "n7", Duration.ofDays(39));
        assertKept(n1, "n1.crt can't be used", "[DNS:n7]", "node n1");
        Files.delete(options.certificate());
        assertKept(n1, "n1.crt");

        assertThat(n1.transport.certificateExpiry()).isEqualTo(before);
        TestHost n2 = start("n2", authority.issue("n2"));
        n1.awaitEvent("connected n2");
        n2.awaitEvent("connected n1");
    }

    @Test
    @Tag("slow")
    void earlierExpiryOfAnIntermediateCertificateCounts() throws Exception {
        TlsOptions options = authority.issue("n1", GeneralName.dNSName, "n1", Duration.ofDays(80));
        String own = Files.readString(options.certificate());
        Instant inTenWeeks = Instant.now().plus(Duration.ofDays(70));
        Files.writeString(options.certificate(), own + Files.readString(authority.certificate()));
        TestHost n1 = start("n1", options);
        assertThat(n1.transport.certificateExpiry())
                .as("whatever the file says of a trusted one, of 60 days")
                .isAfter(inTenWeeks);

        TestCertificate root = TestCertificate.root("root", "EC");
        TestCertificate between = root.intermediate(20);
        TestCertificate leaf = between.issue("n1", "EC");
        Files.writeString(options.trusted(), root.pem());
        Files.writeString(options.privateKey(), leaf.keyPem());
        Files.writeString(options.certificate(), leaf.pem() + between.pem());
        n1.transport.reloadCertificates();
        assertThat(n1.transport.certificateExpiry())
                .isEqualTo(between.certificate().getNotAfter().toInstant());
    }

    @Test
    @Tag("slow")
    void notYetValidCertificateIsAcceptedOnceValid() throws Exception {
        TestHost n1 = start("n1", authority.issue("n1").withReloadInterval(Duration.ofMillis(10)));
        Instant before = n1.transport.certificateExpiry();
        authority.issue("n1", GeneralName.dNSName, "n1", Duration.ofDays(90).plusSeconds(2));
        await().until(() -> !n1.transport.certificateExpiry().equals(before));
        assertThat(n1.transport.certificateExpiry().minus(Duration.ofDays(90)))
                .as("when it becomes valid")
                .isBeforeOrEqualTo(Instant.now());
    }

    private static void assertKept(TestHost host, String... texts) {
        assertThatThrownBy(() -> host.transport.reloadCertificates())
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll(texts);
    }

    @Test
    @Tag("slow")
    void aHostWhoseFilesCanNotBeUsedDoesNotStart() throws Exception {
        TlsOptions options = authority.issue("n1");
        assertThatThrownBy(() -> start("n2", options)).hasMessageContaining("node n2");
        assertThatThrownBy(() -> start("n1", options.withCiphers("TLS_ROT13")))
                .hasMessageContaining("TLS_ROT13");
        assertThatThrownBy(() -> start("n1", options.withProtocols("TLSv7")))
                .hasMessageContaining("TLSv7");
    }

    @Test
    @Tag("slow")
    void protocolsAndCiphersAreConfigurableAndAMismatchIsReported() throws Exception {
        String cipher = "TLS_AES_256_GCM_SHA384";
        TestHost n1 = start("n1", authority.issue("n1").withCiphers(cipher));
        TestHost n2 = start("n2", authority.issue("n2"));
        n1.awaitEvent("connected n2");
        n2.awaitEvent("connected n1");
        TestHost n3 = start("n3", authority.issue("n3").withProtocols("TLSv1.2"));
        n3.awaitEvent("refused n1");
        n1.awaitEvent("refused n3");
        assertThat(n3.refusals.get(0).message()).contains("the TLS handshake between");
        assertTalk(n1, n2);
    }

    /** One in some dozens kept a buffer for good. */
    @Test
    @Tag("long")
    void aHostThatClosesInTheMiddleOfAHandshakeLeaksNothing() throws Exception {
        for (int i = 0; i < 20; i++) {
            TestHost n1 = start("n1", authority.issue("n1"));
            start("n2", authority.issue("n2")).close();
            n1.close();
        }
    }

    @Test
    @Tag("slow")
    void hostsWithoutACipherInCommonRefuseEachOther() throws Exception {
        TestHost n1 = start("n1", authority.issue("n1").withCiphers("TLS_AES_256_GCM_SHA384"));
        TestHost n2 = start("n2", authority.issue("n2").withCiphers("TLS_AES_128_GCM_SHA256"));
        assertRefused(n1, n2, "the TLS handshake between", "protocols and ciphers");
    }

    @Test
    void garbageOrSilenceInATlsHandshakeDoesNotAffectOtherPeers() throws Exception {
        NettyOptions brief = TestNet.FAST.with().handshakeTimeout(Duration.ofMillis(500)).build();
        TestHost n1 = start("n1", authority.issue("n1"));
        TestHost n2 = net.start(Samples.identity("n2", 1), brief, authority.issue("n2"), provider);
        n1.awaitEvent("connected n2");
        n2.awaitEvent("connected n1");
        long slow = n2.counters().handshakeTimeouts(); // on a busy machine
        byte[] hello = {22, 3, 1, 2, 0, 1, 0, 1, (byte) 0xfc, 3, 3}; // and so it would go on
        try (RawPeer http = RawPeer.dial(n2.address());
                RawPeer silent = RawPeer.dial(n2.address());
                RawPeer dripping = RawPeer.dial(n2.address());
                RawPeer endless = RawPeer.dial(n2.address())) {
            http.send("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            dripping.send(hello);
            endless.send(new byte[] {22, 3, 1, (byte) 0xff, (byte) 0xff}, new byte[60_000]);
            http.awaitEnd();
            silent.awaitEnd();
            dripping.awaitEnd();
            endless.awaitEnd();
        }
        // The JDK waits for a record of 64 KiB, OpenSSL refuses it.
        assertThat(n2.counters().handshakeTimeouts()).isBetween(slow + 2, slow + 3);
        assertThat(n2.counters().malformed()).isPositive();
        assertTalk(n1, n2);
        assertThat(n1.events).doesNotContain("disconnected n2");
    }

    /**
     * A socket that speaks TLS, and then whatever the test wants.
     *
     * @param as whose certificate it shows; null for none
     */
    private RawPeer dial(TestHost host, TlsOptions as) throws Exception {
        SslContextBuilder client =
                SslContextBuilder.forClient()
                        .sslProvider(SslProvider.JDK)
                        .trustManager(authority.certificate().toFile())
                        .endpointIdentificationAlgorithm(null);
        if (as != null) {
            client.keyManager(as.certificate().toFile(), as.privateKey().toFile());
        }
        return new RawPeer(
                ((JdkSslContext) client.build())
                        .context()
                        .getSocketFactory()
                        .createSocket(host.address().getAddress(), host.address().getPort()));
    }

    @Test
    @Tag("slow")
    void peerWithoutACertificateIsRefused() throws Exception {
        TestHost n1 = start("n1", authority.issue("n1"));
        try (RawPeer unknown = dial(n1, null)) {
            unknown.send(HandshakeFrames.magic(), RawPeer.hello(Samples.identity("n2", 1), "n1"));
            unknown.awaitEnd();
        } catch (IOException refused) {
            // In TLS 1.3, the host can close the socket before the peer has read its alert.
            assertThat(refused).isInstanceOfAny(SSLException.class, SocketException.class);
        }
        n1.awaitEvent("refused null");
        assertThat(n1.refusals.get(0).code()).isEqualTo(Fault.Code.PEER_AUTH_FAILED);
    }

    @Test
    @Tag("slow")
    void protocolChecksAlsoApplyOverTls() throws Exception {
        NettyOptions brief = TestNet.FAST.with().handshakeTimeout(Duration.ofSeconds(1)).build();
        TestHost n1 = net.start(Samples.identity("n1", 1), brief, authority.issue("n1"), provider);
        TestHost n2 = start("n2", authority.issue("n2"));
        n1.awaitEvent("connected n2");
        n2.awaitEvent("connected n1");
        TlsOptions n3 = authority.issue("n3");
        // One at a time, so that no peer's timeout runs during the handshake of another.
        try (RawPeer garbage = dial(n1, n3)) {
            garbage.send("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            garbage.awaitEnd();
        }
        try (RawPeer oversize = dial(n1, n3)) {
            oversize.send(HandshakeFrames.magic(), new byte[] {127, 0, 0, 0});
            oversize.awaitEnd();
        }
        try (RawPeer dripping = dial(n1, n3)) {
            dripping.send(HandshakeFrames.magic());
            dripping.awaitEnd();
        }
        assertThat(n1.counters().malformed()).isEqualTo(1);
        assertThat(n1.counters().oversize()).isEqualTo(1);
        assertThat(n1.counters().handshakeTimeouts()).isPositive();
        assertTalk(n2, n1);
        assertThat(n2.events).doesNotContain("disconnected n1");
    }
}
