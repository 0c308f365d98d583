package dev.lockstep.raft.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.raft.transport.netty.LeakChecked;
import dev.lockstep.raft.transport.netty.Samples;
import dev.lockstep.raft.transport.netty.TestCertificate;
import dev.lockstep.raft.transport.netty.TestNet;
import dev.lockstep.raft.transport.netty.TlsOptions;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Loads and reloads each kind of key source, and checks the result with in-memory handshakes. */
@ParameterizedClass
@EnumSource(
        value = SslProvider.class,
        names = {"JDK", "OPENSSL"})
@Tag("slow")
class TlsSourcesTest extends LeakChecked {
    private static final char[] PASSWORD = "s3cret-word".toCharArray();

    @TempDir private Path folder;
    @Parameter private SslProvider provider;
    private TestCertificate ca;
    private TestCertificate leaf;

    @BeforeEach
    void createCertificates() throws Exception {
        assumeTrue(provider == SslProvider.JDK || OpenSsl.isAvailable(), "no OpenSSL here");
        ca = TestCertificate.root("ca", "EC");
        leaf = ca.issue("n1", "EC");
        write("ca.crt", ca.pem());
    }

    @ParameterizedTest
    @CsvSource({"RSA", "EC"})
    void readsTraditionalKeys(String algorithm) throws Exception {
        leaf = ca.issue("n1", algorithm);
        String parameters =
                TestCertificate.block(
                        "EC PARAMETERS", Base64.getDecoder().decode("BggqhkjOPQMBBw=="));
        assertPresents(
                start(text(parameters + leaf.traditionalKeyPem() + ca.pem() + leaf.pem())), leaf);
    }

    @Test
    void connectsWithEd25519() throws Exception {
        ca = TestCertificate.root("ca", "Ed25519");
        write("ca.crt", ca.pem());
        leaf = ca.issue("n1", "Ed25519");
        assertPresents(start(pem(leaf)), leaf);
    }

    @Test
    void ordersTheChainAndCountsOnlyItsExpiry() throws Exception {
        TestCertificate issuer = ca.intermediate(20);
        leaf = issuer.issue("n1", "EC");
        TlsManager tls =
                start(
                        text(
                                ca.pem()
                                        + ca.intermediate(10).pem()
                                        + issuer.pem()
                                        + leaf.keyPem()
                                        + leaf.pem()
                                        + issuer.pem()));
        assertPresents(tls, leaf);
        assertThat(tls.expiry()).isEqualTo(issuer.certificate().getNotAfter().toInstant());
    }

    @Test
    void toleratesByteOrderMarksDerAndSurroundingText() throws Exception {
        String text =
                ("\ufeff"
                                + leaf.pem().strip()
                                + ca.pem()
                                + "Bag Attributes\n  localKeyID: 01\n"
                                + leaf.keyPem())
                        .replace("\n", "\r\n");
        TlsOptions options = text(text);
        assertThat(KeyMaterial.read(TestNet.keySources(options)).chain())
                .containsExactly(leaf.certificate(), ca.certificate());
        Files.write(options.trusted(), ca.certificate().getEncoded());
        assertPresents(start(options), leaf);
    }

    @Test
    void trustsEachCaOfConcatenatedFilesWithByteOrderMarks() throws Exception {
        TestCertificate next = TestCertificate.root("next", "EC");
        write("ca.crt", "\ufeff# Z\u00fcrich\n" + ca.pem() + "\ufeff" + next.pem());
        assertThat(KeyMaterial.read(TestNet.keySources(pem(leaf))).trusted())
                .containsExactly(ca.certificate(), next.certificate());
    }

    /** PowerShell 5 appends in UTF-16, and a CA must not be skipped unnoticed. */
    @Test
    void fileWithAPartInAnotherEncodingIsRefused() throws Exception {
        TlsOptions options = pem(leaf);
        String next = TestCertificate.root("next", "EC").pem();
        Files.writeString(
                options.trusted(), next, StandardCharsets.UTF_16LE, StandardOpenOption.APPEND);
        assertThatThrownBy(() -> KeyMaterial.read(TestNet.keySources(options)))
                .hasMessageContainingAll(options.trusted().toString(), "save it as UTF-8");
    }

    @Test
    void doesNotTrustACommentedOutCa() throws Exception {
        write(
                "ca.crt",
                TestCertificate.root("old", "EC").pem().replaceAll("(?m)^", "# ") + ca.pem());
        assertThat(KeyMaterial.read(TestNet.keySources(pem(leaf))).trusted())
                .containsExactly(ca.certificate());
    }

    @Test
    void trustsEachCaOfAnIndentedOrJoinedBundle() throws Exception {
        TestCertificate next = TestCertificate.root("next", "EC");
        for (String bundle :
                List.of(
                        ca.pem() + " " + next.pem(),
                        ca.pem() + next.pem().indent(4).replace("    ", "\t\u00a0"),
                        ca.pem().strip() + " " + next.pem(),
                        (ca.pem() + next.pem()).replace('\n', ' '))) {
            write("ca.crt", bundle);
            assertThat(KeyMaterial.read(TestNet.keySources(pem(leaf))).trusted())
                    .containsExactly(ca.certificate(), next.certificate());
        }
    }

    @Test
    void bundleWithADoubtfulCertificateIsRefused() throws Exception {
        String next = TestCertificate.root("next", "EC").pem();
        for (String prefix : List.of("# the next CA", "ca: ", "// ")) {
            write("ca.crt", prefix + next + ca.pem());
            assertFails(pem(leaf), "ca.crt", "line 1 has text before BEGIN");
        }
        for (String damaged :
                List.of(
                        next.substring(1),
                        next.replace("--", "\u2014"),
                        next.replace(' ', '\u00a0'))) {
            write("ca.crt", ca.pem() + damaged);
            assertFails(pem(leaf), "ca.crt", "no intact BEGIN line");
        }
        write("ca.crt", "# paste up to -----END CERTIFICATE-----\n" + ca.pem());
        assertPresents(start(pem(leaf)), leaf);
    }

    @Test
    void explainsUnusablePem() throws Exception {
        assertFails(
                text(leaf.pem() + leaf.keyPem().replace("PRIVATE", "ENCRYPTED PRIVATE")),
                "n1.pem",
                "is encrypted");
        String headers = "\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n";
        assertFails(
                text(leaf.pem() + leaf.traditionalKeyPem().replaceFirst("\n", headers)),
                "is encrypted");
        assertFails(text(leaf.keyPem() + leaf.pem() + ca.pem().substring(0, 99)), "truncated");
        assertFails(text(leaf.keyPem()), "no certificate");
        assertFails(text(leaf.pem() + ca.keyPem() + ca.intermediate(9).keyPem()), "2 private keys");
        assertPresents(start(text(leaf.pem() + leaf.keyPem() + ca.keyPem())), leaf);
    }

    @Test
    void followsASwappedSymbolicLink() throws Exception {
        TestCertificate next = ca.issue("n1", "EC");
        Path first = Files.createDirectories(folder.resolve("v1/sub"));
        Path second = Files.createDirectories(folder.resolve("v2/sub"));
        write("v1/tls.pem", leaf.keyPem() + leaf.pem());
        write("v2/tls.pem", next.keyPem() + next.pem());
        Path link = Files.createSymbolicLink(folder.resolve("..data"), first);
        TlsManager tls = start(TlsOptions.of(link.resolve("../tls.pem"), folder.resolve("ca.crt")));
        Files.move(
                Files.createSymbolicLink(folder.resolve("..tmp"), second),
                link,
                StandardCopyOption.ATOMIC_MOVE);
        tls.reloadIfChanged();
        assertPresents(tls, next);
    }

    @Test
    void reloadsPkcs12FilesAndKeyStores() throws Exception {
        KeyStore store = emptyStore();
        put(store, "n1", leaf, ca);
        char[] erased = PASSWORD.clone();
        Path trusted = folder.resolve("ca.crt");
        List<TlsManager> hosts =
                List.of(
                        start(
                                TlsOptions.pkcs12(save(store, "n1.p12"), erased)
                                        .withTrusted(trusted)),
                        start(TlsOptions.ofKeyStore(store, erased).withTrusted(trusted)));
        erased[0] = 0;
        TestCertificate next = ca.issue("n1", "EC");
        put(store, "n1", next, ca);
        save(store, "n1.p12");
        for (TlsManager tls : hosts) {
            tls.reloadIfChanged();
            assertPresents(tls, next);
        }
    }

    @Test
    void explicitTrustReplacesTheCaOfTheChain() throws Exception {
        TestCertificate other = TestCertificate.root("other", "EC");
        KeyStore keys = emptyStore();
        put(keys, "n1", leaf, ca);
        KeyStore trust = emptyStore();
        TlsOptions options = TlsOptions.ofKeyStore(keys, PASSWORD);
        assertFails(options.withTrustStore(trust), "no trusted certificate");
        trust.setCertificateEntry("other", other.certificate());
        for (TlsOptions each :
                List.of(
                        options.withTrustStore(trust),
                        options.withTrusted(write("other.crt", other.pem())),
                        pem(leaf).withTrustStore(save(trust, "trust.p12"), PASSWORD))) {
            assertThat(KeyMaterial.read(TestNet.keySources(each)).trusted())
                    .containsExactly(other.certificate());
        }
        keys.setCertificateEntry("other", other.certificate());
        assertThat(KeyMaterial.read(TestNet.keySources(options)).trusted())
                .containsExactly(other.certificate());
    }

    @Test
    void issuerInAKeyStoreAdmitsPeersOnlyIfItIsNamed() throws Exception {
        KeyStore keys = emptyStore();
        put(keys, "n1", leaf, ca);
        TlsOptions alone = TlsOptions.ofKeyStore(keys, PASSWORD);
        assertFails(alone, "CN=ca", "tls.trusted");
        keys.setCertificateEntry("root", ca.certificate()); // keytool needs it to import the chain
        assertFails(alone, "CN=ca", "tls.trusted");
        assertPresents(start(alone.withTrustStore(keys)), leaf);
    }

    @Test
    void reloadDoesNotStartToTrustAnIssuer() throws Exception {
        KeyStore keys = emptyStore();
        put(keys, "n1", leaf);
        keys.setCertificateEntry("pinned", leaf.certificate());
        TlsManager tls = start(TlsOptions.ofKeyStore(keys, PASSWORD));
        keys.setCertificateEntry("root", ca.certificate());
        assertThatThrownBy(tls::reload).hasMessageContaining("tls.trusted");
        assertThat(tls.trusted()).containsExactly(leaf.certificate());
    }

    @Test
    void explainsUnusableKeyStores() throws Exception {
        KeyStore store = emptyStore();
        TlsOptions options = TlsOptions.ofKeyStore(store, PASSWORD);
        assertThat(options.toString()).doesNotContain("s3cret");
        assertFails(options, "no private key", "not encrypted");
        put(store, "a", leaf);
        assertFails(options, "no trusted certificate");
        char[] wrong = "s3cret-typo".toCharArray();
        assertFails(TlsOptions.ofKeyStore(store, wrong), "password of key 'a' is wrong");
        assertFails(TlsOptions.pkcs12(save(store, "n1.p12"), wrong), "n1.p12", "password is wrong");
        Path file = folder.resolve("n1.p12");
        assertFails(TlsOptions.pkcs12(file, new char[0]), "has a password, but none was given");
        assertFails(
                TlsOptions.pkcs12(file, "gr\u00fc\u00dfe".toCharArray()), "although it is right");
        assertFails(TlsOptions.pkcs12(folder.resolve("ca.crt"), PASSWORD), "configure it as PEM");
        put(store, "b", leaf, ca);
        assertFails(options, "several private keys", "[a, b]");
        assertFails(options.withKeyAlias("c"), "'c'", "[a, b]");
        assertPresents(
                start(options.withKeyAlias("b").withTrusted(folder.resolve("ca.crt"))), leaf);
    }

    @Test
    void reloadKeepsTheCertificateWhenPeersWouldRefuseTheNewOne() throws Exception {
        TlsManager tls = start(pem(leaf));
        pem(ca.issue("n1", "EC", KeyPurposeId.id_kp_serverAuth));
        assertKept(tls, "clientAuth");
        pem(ca.issue("n1", "EC", KeyPurposeId.id_kp_clientAuth));
        assertKept(tls, "serverAuth");
        TestCertificate expired = ca.intermediate(-1);
        pem(expired.issue("n1", "EC"), expired);
        assertKept(tls, "expired on");
        pem(TestCertificate.root("ca", "EC").issue("n1", "EC"));
        assertKept(tls, "isn't trusted");
        TestCertificate issuer = ca.intermediate(50);
        TestCertificate next = issuer.issue("n1", "EC");
        pem(next);
        assertKept(tls, "every intermediate");
        pem(next, issuer);
        tls.reloadIfChanged();
        assertPresents(tls, next);
    }

    @Test
    void reloadTakesANewKeyTypeOnlyIfPeersSupportIt() throws Exception {
        TlsManager tls = start(pem(leaf));
        TestCertificate next = ca.issue("n1", "Ed25519");
        pem(next);
        if (provider == SslProvider.OPENSSL) {
            assertKept(tls, "trial handshake");
        } else {
            tls.reload();
            assertPresents(tls, next);
        }
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void rotatesTheCa(boolean withOverlap) throws Exception {
        TlsManager tls = start(pem(leaf));
        String old = ca.pem();
        ca = TestCertificate.root("ca", "EC");
        leaf = ca.issue("n1", "EC");
        if (withOverlap) {
            write("ca.crt", old + ca.pem());
            tls.reload();
            pem(leaf);
            tls.reload();
        }
        pem(leaf);
        write("ca.crt", ca.pem());
        tls.reloadIfChanged();
        assertPresents(tls, leaf);
    }

    @Test
    void hostThatDoesNotTrustItsOwnCaStillRenews() throws Exception {
        TestCertificate own = TestCertificate.root("own", "EC");
        TlsManager tls = start(pem(own.issue("n1", "EC")));
        TestCertificate issuer = own.intermediate(20);
        pem(issuer.issue("n1", "EC"), issuer);
        tls.reload();
        assertThat(tls.expiry()).isEqualTo(issuer.certificate().getNotAfter().toInstant());
        pem(issuer.issue("n1", "EC"));
        assertThatThrownBy(tls::reload).hasMessageContaining("every intermediate");
    }

    private TlsManager start(TlsOptions options) throws IOException {
        return new TlsManager(TestNet.keySources(options), provider, Samples.identity("n1", 1));
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(folder.resolve(name), text);
    }

    private TlsOptions text(String keyAndChain) throws IOException {
        return TlsOptions.of(write("n1.pem", keyAndChain), folder.resolve("ca.crt"));
    }

    private TlsOptions pem(TestCertificate... chain) throws Exception {
        StringBuilder text = new StringBuilder(chain[0].keyPem());
        for (TestCertificate each : chain) {
            text.append(each.pem());
        }
        return text(text.toString());
    }

    private static KeyStore emptyStore() throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    private static void put(KeyStore store, String alias, TestCertificate... chain)
            throws Exception {
        store.setKeyEntry(
                alias,
                chain[0].keys().getPrivate(),
                PASSWORD,
                Stream.of(chain).map(TestCertificate::certificate).toArray(Certificate[]::new));
    }

    private Path save(KeyStore store, String name) throws Exception {
        var out = new ByteArrayOutputStream();
        store.store(out, PASSWORD);
        return Files.write(folder.resolve(name), out.toByteArray());
    }

    private void assertFails(TlsOptions options, String... texts) {
        assertThatThrownBy(() -> start(options))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll(texts)
                .hasMessageNotContaining("s3cret");
    }

    private void assertKept(TlsManager tls, String reason) throws Exception {
        assertThatThrownBy(tls::reload)
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("n1.pem", reason);
        assertPresents(tls, leaf);
    }

    /** Connects in both directions to a peer that trusts only {@link #ca}. */
    private void assertPresents(TlsManager tls, TestCertificate expected) throws Exception {
        TestCertificate n2 = ca.issue("n2", "EC");
        TlsOptions options =
                TlsOptions.of(
                        write("n2.pem", n2.keyPem() + n2.pem()), write("n2-ca.crt", ca.pem()));
        TlsManager peer =
                new TlsManager(TestNet.keySources(options), provider, Samples.identity("n2", 1));
        for (boolean dials : List.of(true, false)) {
            EmbeddedChannel ours = new EmbeddedChannel();
            EmbeddedChannel theirs = new EmbeddedChannel();
            SslHandler handler = peer.handler(theirs, !dials, Runnable::run);
            theirs.pipeline().addLast(handler);
            ours.pipeline().addLast(tls.handler(ours, dials, Runnable::run));
            while (!ours.outboundMessages().isEmpty() || !theirs.outboundMessages().isEmpty()) {
                if (ours.outboundMessages().isEmpty()) {
                    ours.writeInbound(theirs.outboundMessages().remove());
                } else {
                    theirs.writeInbound(ours.outboundMessages().remove());
                }
            }
            assertThat(handler.handshakeFuture().isSuccess()).isTrue();
            assertThat(handler.engine().getSession().getPeerCertificates()[0].getEncoded())
                    .isEqualTo(expected.certificate().getEncoded());
            ours.finishAndReleaseAll();
            theirs.finishAndReleaseAll();
        }
    }
}
