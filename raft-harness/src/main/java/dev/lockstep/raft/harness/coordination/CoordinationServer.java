package dev.lockstep.raft.harness.coordination;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** A node that serves the coordination group to remote clients, and its status to the harness. */
public final class CoordinationServer {
    static final String CLUSTER = "harness";
    static final String GROUP = "coordination";

    private CoordinationServer() {}

    /** Serves until standard input ends. {@link CoordinationApplication} supplies the arguments. */
    public static void main(String[] args) throws IOException {
        if (args.length != 6) {
            throw new IllegalArgumentException(
                    "expected the arguments NODE PEERS DIRECTORY HOST CLIENT_PORT STATUS_PORT");
        }
        RaftHost host =
                RaftHost.builder()
                        .cluster(CLUSTER)
                        .node(args[0])
                        .peers(args[1])
                        // Small sizes make faults coincide with new segments, compaction and
                        // snapshots.
                        .storage(FileStorage.in(Path.of(args[2])).withSegmentBytes(128 << 10))
                        .options(
                                RaftOptions.defaults()
                                        .with()
                                        .snapshotBytes(256 << 10)
                                        .keptLogBytes(32 << 10)
                                        .build())
                        .transport(NettyTransport.plaintext())
                        .start();
        Coordination coordination = Coordination.open(host);
        ClientServer server = ClientServer.builder().listen(args[3] + ":" + args[4]).start(host);
        try (host;
                coordination;
                server) {
            HttpServer status =
                    serveStatus(
                            Objects.requireNonNull(host.group(GROUP)),
                            new InetSocketAddress(args[3], Integer.parseInt(args[5])));
            System.in.transferTo(OutputStream.nullOutputStream());
            status.stop(0);
        }
    }

    /** The remote client moves between nodes, so it cannot report on a particular one. */
    private static HttpServer serveStatus(RaftGroup group, InetSocketAddress address)
            throws IOException {
        HttpServer http = HttpServer.create(address, 0);
        http.setExecutor(Executors.newCachedThreadPool());
        http.createContext(
                "/ready",
                exchange ->
                        respond(
                                exchange,
                                group.awaitReady()
                                        .orTimeout(1, TimeUnit.SECONDS)
                                        .handle((index, error) -> error == null)
                                        .join()));
        http.createContext(
                "/leader-term",
                exchange -> {
                    GroupStatus status = group.status();
                    respond(exchange, status.role() == Role.LEADER ? status.term() : 0);
                });
        http.start();
        return http;
    }

    private static void respond(HttpExchange exchange, Object value) throws IOException {
        try (exchange) {
            byte[] body = value.toString().getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(HttpURLConnection.HTTP_OK, body.length);
            exchange.getResponseBody().write(body);
        }
    }
}
