package dev.lockstep.raft.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The trusted CAs change while a request runs. */
@Tag("slow")
@Timeout(60)
class ClientTrustTest {
    private static final char[] PASSWORD = "secret".toCharArray();
    private static KeyStore keys;
    private static Certificate otherCa;

    private KeyStore authorities;
    private ClientPortTls tls;

    @BeforeAll
    static void createKeys(@TempDir Path directory) throws Exception {
        keys = generate(directory, "ops");
        otherCa = generate(directory, "other").getCertificate("a");
    }

    @BeforeEach
    void trustTheClient() throws Exception {
        authorities = KeyStore.getInstance("PKCS12");
        authorities.load(null, null);
        authorities.setCertificateEntry("ca", keys.getCertificate("a"));
        tls =
                ClientPortTls.forServer(
                        NettyTransport.keySources(
                                TlsOptions.ofKeyStore(keys, PASSWORD).withTrustStore(authorities)),
                        null);
    }

    @Test
    void dataIsWithheldOnceTheClientsAuthorityIsRemoved() throws Exception {
        assertThatThrownBy(() -> post(Route.Kind.DATA, () -> secretAfterTrusting("ca")))
                .hasMessageContaining("401");
    }

    @Test
    void dataIsSentAfterAnotherAuthorityIsAdded() throws Exception {
        assertThat(post(Route.Kind.DATA, () -> secretAfterTrusting("second")))
                .asString()
                .isEqualTo("secret");
    }

    @Test
    void downloadEndsOnceTheClientsAuthorityIsRemoved() {
        Response.Body body =
                new Response.Body() {
                    @Override
                    public void writeTo(OutputStream out) throws IOException {
                        out.write(new byte[100_000]);
                        trustOtherAs("ca");
                        out.write(new byte[100_000]);
                    }

                    @Override
                    public void close() {}
                };
        assertThatThrownBy(() -> post(Route.Kind.DOWNLOAD, () -> Response.stream("a/b", -1, body)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("EOF");
    }

    private Response secretAfterTrusting(String alias) {
        trustOtherAs(alias);
        return Response.text(200, "secret");
    }

    private void trustOtherAs(String alias) {
        try {
            authorities.setCertificateEntry(alias, otherCa);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
        tls.reload();
    }

    private byte[] post(Route.Kind kind, Supplier<Response> response) throws Exception {
        var identity = KeyManagerFactory.getInstance("SunX509");
        identity.init(keys, PASSWORD);
        var trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(keys);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(identity.getKeyManagers(), trust.getTrustManagers(), null);
        Route route = new Route(kind, request -> CompletableFuture.supplyAsync(response));
        try (HttpServer server =
                new HttpServer(
                        "n1",
                        path -> route,
                        new AccessPolicy(null, tls, List::of, true, List.of()),
                        tls,
                        HttpServer.Timeouts.DEFAULT)) {
            int port = server.listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            var https =
                    (HttpsURLConnection)
                            URI.create("https://127.0.0.1:" + port + "/").toURL().openConnection();
            https.setSSLSocketFactory(context.getSocketFactory());
            https.setRequestProperty("Content-Type", "application/json");
            https.setDoOutput(true);
            https.getOutputStream().close();
            return https.getInputStream().readAllBytes();
        }
    }

    private static KeyStore generate(Path directory, String name) throws Exception {
        Path file = directory.resolve(name + ".p12");
        List<String> keytool = new ArrayList<>();
        keytool.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        keytool.addAll(
                List.of(
                        "-J-XX:TieredStopAtLevel=1",
                        "-genkeypair",
                        "-keystore",
                        file.toString(),
                        "-dname",
                        "CN=" + name));
        keytool.addAll(
                List.of("-alias a -keyalg EC -ext SAN=ip:127.0.0.1 -storepass secret".split(" ")));
        assertThat(new ProcessBuilder(keytool).start().waitFor()).isZero();
        return KeyStore.getInstance(file.toFile(), PASSWORD);
    }
}
