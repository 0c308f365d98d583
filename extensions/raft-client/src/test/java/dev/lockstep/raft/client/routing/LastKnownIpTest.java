package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.Frames;
import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.Body;
import dev.lockstep.raft.client.wire.NetworkLoop;
import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A connection that has dialled the last known IP address, because its lookup has not ended. */
@Timeout(60)
class LastKnownIpTest {
    private static final String NEW_IP = "127.0.0.2";
    private static final ClientSettings SETTINGS =
            new ClientSettings(
                    new ClusterId("test"),
                    List.of(),
                    null,
                    true,
                    new Request.Hello(2, ""),
                    Duration.ofMinutes(1));

    private final NetworkLoop loop = new NetworkLoop("test", null);
    private final Dialer.Known known = new Dialer.Known();
    private Connection connection;
    private Socket host;
    private int framesSent;

    @BeforeEach
    void dial() throws IOException {
        known.lastIp = InetAddress.getLoopbackAddress();
        try (ServerSocket server = new ServerSocket(0, 1, known.lastIp)) {
            Address address = new Address(NEW_IP, server.getLocalPort());
            connection = new Connection(address, SETTINGS, loop, known, unused -> {}, unused -> {});
            loop.execute(() -> connection.send(new Request.Ping(), unused -> {}));
            loop.execute(() -> connection.tick(1000));
            host = server.accept();
        }
    }

    @AfterEach
    void close() throws IOException {
        host.close();
        loop.close(() -> {});
    }

    private boolean isClosed() {
        return CompletableFuture.supplyAsync(connection::isClosed, loop).join();
    }

    private void respond(long id, Body body) throws IOException {
        host.getOutputStream().write(Frames.frame(id, body, framesSent++));
    }

    private void answerProbesForTenSeconds() throws Exception {
        respond(
                0,
                new Response.Welcome(2, 2, SETTINGS.cluster(), NodeId.of("n1"), 1 << 20, "0.11.0"));
        respond(0, new Response.Done());
        for (int i = 0; i < 10 && !isClosed(); i++) {
            CompletableFuture<Response> response = new CompletableFuture<>();
            var id =
                    CompletableFuture.supplyAsync(
                            () -> connection.send(new Request.Ping(), response::complete), loop);
            respond(id.get(), new Response.Done());
            response.get();
            loop.execute(() -> connection.tick(1000));
        }
    }

    @Test
    void lateLookupDirectsTheNextConnection() {
        connection.open();

        assertThat(isClosed()).isTrue();
        assertThat(known.lastIp.getHostAddress()).isEqualTo(NEW_IP);
    }

    @Test
    void unrecognizedHostIsLeftSoThatTheNameIsLookedUpAgain() throws Exception {
        answerProbesForTenSeconds();

        assertThat(isClosed()).isTrue();
    }

    @Test
    void recognizedHostIsKept() throws Exception {
        loop.execute(connection::recognized);
        answerProbesForTenSeconds();
        connection.open();

        assertThat(isClosed()).isFalse();
    }
}
