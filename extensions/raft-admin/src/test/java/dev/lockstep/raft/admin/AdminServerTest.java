package dev.lockstep.raft.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(60)
class AdminServerTest {
    private static final ConditionFactory SOON = await().atMost(Duration.ofSeconds(30));

    @AutoClose private final HeldPorts ports = new HeldPorts();
    @TempDir Path directory;

    private RaftHost.Builder host(AdminServer admin) throws IOException {
        String peer = ports.next("n1");
        ports.letHostsListen();
        return host("n1", peer).extension(admin);
    }

    private RaftHost.Builder host(String node, String peers) {
        return RaftHost.builder()
                .cluster("test")
                .node(node)
                .peers(peers)
                .storage(FileStorage.in(directory.resolve(node)).withSegmentBytes(4 << 20))
                .transport(NettyTransport.plaintext());
    }

    @Test
    void advertisedNameMayContainUnderscores() throws Exception {
        try (RaftHost host = host(AdminServer.builder().advertise("shop_0:81").build()).start()) {
            assertThat(host.attributes(NodeId.of("n1"))).containsEntry("admin", "http://shop_0:81");
        }
    }

    /** A host of 0.10 on a custom transport advertises its endpoint before it is refused. */
    @Test
    void reportOfAReleaseThatIsTooOldDoesNotCountAndNamesTheWayToUpgrade() throws Exception {
        AdminServer admin = AdminServer.builder().build();
        String peers = ports.next("n1") + "," + ports.next("n2");
        ports.letHostsListen();
        AtomicReference<String> report = new AtomicReference<>("");
        try (ServerSocket endpoint = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                RaftHost _ = host("n1", peers).extension(admin).start();
                RaftHost other = host("n2", peers).start()) {
            Thread.ofVirtual().start(() -> respondToAll(endpoint, report));
            other.advertise("admin", "http://127.0.0.1:" + endpoint.getLocalPort());
            String own = get(admin, "/v1/peer/report?for=test/n1").substring("200 ".length());
            JsonObject json = JsonParser.parseString(own).getAsJsonObject();
            json.getAsJsonObject("info").addProperty("node", "n2");

            json.getAsJsonObject("info").addProperty("version", "0.11.0");
            report.set(json.toString());
            SOON.untilAsserted(() -> assertThat(get(admin, "/v1/cluster")).contains("\"0.11.0\""));

            json.getAsJsonObject("info").addProperty("version", "0.10.0");
            json.remove("lagUnknown");
            json.remove("opening");
            report.set(json.toString());
            SOON.untilAsserted(
                    () ->
                            assertThat(get(admin, "/v1/cluster"))
                                    .startsWith("200 ")
                                    .contains("it runs Lockstep 0.10.0", "to 0.11 first"));
        }
    }

    private static void respondToAll(ServerSocket server, AtomicReference<String> body) {
        while (!server.isClosed()) {
            try (Socket socket = server.accept()) {
                var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
                in.lines().takeWhile(line -> !line.isEmpty()).forEach(_ -> {});
                socket.getOutputStream()
                        .write(("HTTP/1.1 200 OK\r\n\r\n" + body.get()).getBytes(UTF_8));
            } catch (IOException | UncheckedIOException _) {
                // The node asks again.
            }
        }
    }

    @Test
    void servesAHostBesideTheApplicationsListenerAndMetrics() throws Exception {
        AdminServer admin = AdminServer.builder().token("secret").build();
        CountDownLatch called = new CountDownLatch(2);
        RaftListener listener =
                new RaftListener() {
                    @Override
                    public void leadershipTaken(GroupId group, long term) {
                        called.countDown();
                    }
                };
        RaftMetrics metrics =
                new RaftMetrics() {
                    @Override
                    public void groupOpened(GroupId group) {
                        called.countDown();
                        throw new IllegalStateException("must not affect the endpoint");
                    }
                };
        try (RaftHost host = host(admin).listener(listener).metrics(metrics).start()) {
            assertThat(host.attributes(NodeId.of("n1")))
                    .containsEntry("admin", "http://127.0.0.1:" + admin.port());
            assertThat(get(admin, "/ready")).isEqualTo("503 not ready\nno group is open\n");
            host.open("g", new Echo()).propose(Payload.wrap(new byte[1])).get();
            called.await();
            SOON.until(() -> get(admin, "/ready").equals("200 ready\n"));
            List<String> reasons = new CopyOnWriteArrayList<>(List.of("port is not bound"));
            admin.addReadinessCheck(() -> reasons);
            assertThat(get(admin, "/ready")).isEqualTo("503 not ready\nport is not bound\n");
            reasons.clear();
            SOON.untilAsserted(
                    () ->
                            assertThat(get(admin, "/metrics"))
                                    .contains(
                                            "lockstep_proposal_seconds_count{group=\"g\",node=\"n1\"} 1"));
            SOON.untilAsserted(
                    () -> assertThat(get(admin, "/v1/cluster")).contains("\"elections\":[{"));
            assertThat(get(admin, "/")).contains("<html");
            assertThat(get(admin, "/../dashboard/index.html")).startsWith("404");
            for (boolean gzip : List.of(false, true)) {
                HttpURLConnection http = open(admin, "/v1/backup");
                http.setRequestProperty("Authorization", "Bearer secret");
                try (InputStream in = post(http, "{\"compress\":" + gzip + "}").getInputStream()) {
                    assertThat(
                                    Backup.save(in, directory.resolve("backup-" + gzip), false)
                                            .group()
                                            .name())
                            .isEqualTo("g");
                }
            }
            admin.stop();
            assertThat(get(admin, "/v1/node")).startsWith("503");
            assertThat(get(admin, "/live")).isEqualTo("200 live\n");
        }
        assertThatThrownBy(() -> get(admin, "/live")).isInstanceOf(IOException.class);
    }

    @Test
    void bindFailureClosesTheHost() throws Exception {
        AdminServer.Builder admin = AdminServer.builder().metrics(() -> "own 1\n");
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(host(admin.listen("" + taken.getLocalPort()).build())::start)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("cannot listen on");
        }
        try (RaftHost host = host(admin.listen("0").build()).start()) {
            assertThat(get(host.extension(AdminServer.class), "/metrics")).isEqualTo("200 own 1\n");
        }
    }

    @Test
    void groupSeriesAreBounded() {
        try (NodeMetrics metrics = new NodeMetrics(NodeId.of("n1"), true)) {
            IntStream.rangeClosed(1, 101)
                    .forEach(
                            i ->
                                    metrics.receivers()
                                            .forEach(
                                                    each -> each.groupOpened(GroupId.of("g" + i))));
            IntStream.rangeClosed(1, 99)
                    .forEach(
                            i ->
                                    metrics.receivers()
                                            .forEach(
                                                    each -> each.groupClosed(GroupId.of("g" + i))));
            metrics.receivers().forEach(each -> each.groupOpened(GroupId.of("later")));
            assertThat(metrics.scrape())
                    .contains("g100", "\"later\"")
                    .doesNotContain("g101", "g99");
        }
    }

    @Test
    void clientCertificatePermitsChanges() throws Exception {
        Path file = directory.resolve("keys.p12");
        List<String> keytool =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "keytool")
                                        .toString(),
                                "-J-XX:TieredStopAtLevel=1",
                                "-genkeypair",
                                "-keystore",
                                file.toString()));
        keytool.addAll(
                List.of(
                        "-alias a -keyalg EC -dname CN=ops -ext SAN=ip:127.0.0.1 -storepass secret"
                                .split(" ")));
        assertThat(new ProcessBuilder(keytool).start().waitFor()).isZero();
        char[] password = "secret".toCharArray();
        KeyStore store = KeyStore.getInstance(file.toFile(), password);
        store.setCertificateEntry("ca", store.getCertificate("a"));
        var keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, password);
        var trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(store);
        AdminServer admin =
                AdminServer.builder().tls(TlsOptions.ofKeyStore(store, password)).build();
        try (RaftHost host = host(admin).start()) {
            host.open("g", new Echo()).propose(Payload.wrap(new byte[1])).get();
            for (boolean certificate : List.of(false, true)) {
                SSLContext context = SSLContext.getInstance("TLS");
                context.init(
                        certificate ? keys.getKeyManagers() : null, trust.getTrustManagers(), null);
                var https = (HttpsURLConnection) open(admin, "/v1/snapshot");
                https.setSSLSocketFactory(context.getSocketFactory());
                assertThat(post(https, "{}").getResponseCode()).isEqualTo(certificate ? 200 : 401);
            }
        }
    }

    private static HttpURLConnection open(AdminServer admin, String path) throws IOException {
        return (HttpURLConnection) URI.create(admin.url() + path).toURL().openConnection();
    }

    private static HttpURLConnection post(HttpURLConnection http, String json) throws IOException {
        http.setRequestProperty("Content-Type", "application/json");
        http.setDoOutput(true);
        http.getOutputStream().write(json.getBytes(UTF_8));
        return http;
    }

    private static String get(AdminServer admin, String path) throws IOException {
        HttpURLConnection http = open(admin, path);
        int status = http.getResponseCode();
        try (InputStream in = status == 200 ? http.getInputStream() : http.getErrorStream()) {
            return status + " " + new String(in.readAllBytes(), UTF_8);
        }
    }

    private static final class Echo implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return command.payload();
        }

        @Override
        public Payload query(Payload query) {
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> out.write(new byte[300_000]);
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
