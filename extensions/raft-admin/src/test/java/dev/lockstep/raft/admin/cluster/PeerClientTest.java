package dev.lockstep.raft.admin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PeerClientTest {
    private final PeerClient client = new PeerClient(SSLContext::getDefault, Runnable::run);
    private ServerSocket peer;

    @BeforeEach
    void listen() throws IOException {
        peer = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
        peer.setSoTimeout(30_000);
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        peer.close();
    }

    @Test
    void redirectIsNotFollowed() throws IOException {
        assertThat(failureFor("302 Found\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n"))
                .contains("status 302");
    }

    @Test
    void incompleteReportIsRejected() throws IOException {
        assertThat(failureFor("200 OK\r\nContent-Length: 2\r\n\r\n{}"))
                .contains("invalid response");
    }

    @Test
    void oversizedResponseIsRejected() throws IOException {
        assertThat(failureFor("200 OK\r\nContent-Length: 999999999\r\n\r\n")).contains("too large");
    }

    @Test
    void silentPeerTimesOut() {
        assertThat(failure(Duration.ofMillis(50)).join()).contains("did not respond in time");
    }

    @Test
    void peerIsReachedAtItsRaftAddressIfItsNameLeadsElsewhere() throws IOException {
        try (ServerSocket moved = listenOnSecondLoopback(peer.getLocalPort())) {
            // The old address accepts the connection and stays silent.
            assertAnswers(moved);
            peer.close();
            assertAnswers(moved);
        }
    }

    private static ServerSocket listenOnSecondLoopback(int port) {
        try {
            return new ServerSocket(port, 5, InetAddress.getByName("127.0.0.2"));
        } catch (IOException e) {
            return Assumptions.abort("127.0.0.2 is not available: " + e);
        }
    }

    private void assertAnswers(ServerSocket moved) throws IOException {
        moved.setSoTimeout(30_000);
        var response =
                client.get(
                        "http://localhost:" + moved.getLocalPort(),
                        moved.getInetAddress(),
                        "/report?for=a",
                        Map.class,
                        Duration.ofSeconds(30));
        try (Socket socket = moved.accept()) {
            socket.getOutputStream()
                    .write(
                            "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"
                                    .getBytes(StandardCharsets.UTF_8));
            assertThat(response.join().size()).isZero();
        }
    }

    @Test
    void hostNameMayContainUnderscores() {
        assertThat(EndpointUrl.of(URI.create("http://shop_0:81/a")))
                .isEqualTo(new EndpointUrl("shop_0", 81));
        assertThat(EndpointUrl.of(URI.create("http://shop_0")))
                .isEqualTo(new EndpointUrl("shop_0", -1));
        assertThat(EndpointUrl.of(URI.create("http://user@shop_0:81"))).isNull();
        assertThat(EndpointUrl.of(URI.create("http://shop_0:65536"))).isNull();
    }

    private String failureFor(String response) throws IOException {
        CompletableFuture<String> failure = failure(Duration.ofSeconds(30));
        try (Socket socket = peer.accept()) {
            BufferedReader in =
                    new BufferedReader(
                            new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            assertThat(
                            in.lines()
                                    .takeWhile(line -> !line.isEmpty())
                                    .map(line -> line.substring(0, line.indexOf(' ')))
                                    .toList())
                    .containsExactly("GET", "Host:", "Connection:");
            socket.getOutputStream()
                    .write(("HTTP/1.1 " + response).getBytes(StandardCharsets.UTF_8));
            return failure.join();
        }
    }

    private CompletableFuture<String> failure(Duration timeout) {
        return client.get(
                        "http://127.0.0.1:" + peer.getLocalPort(),
                        null,
                        "/report?for=a",
                        NodeReport.class,
                        timeout)
                .handle((report, failure) -> PeerClient.describe(failure));
    }
}
