package com.example.inventory;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.example.inventory.Inventory.Add;
import com.example.inventory.Inventory.Reserve;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RenewingSession;
import dev.lockstep.raft.node.TypedClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;

/** Serves GET /ITEM, POST /ITEM, POST /ITEM?ORDER and PUT /ORDER on the port in its argument. */
public final class Server {
    private final TypedClient<Inventory.Change, Inventory.Count, Inventory.Result> inventory;
    private final RenewingSession<Inventory.Change, Inventory.Result> session;

    Server(RaftGroup group) {
        inventory = group.typed(Inventory.CODECS);
        session = inventory.renewingSession();
    }

    public static void main(String[] args) throws IOException {
        int port = Integer.parseInt(args[0]);
        HostConfig config =
                HostConfig.loader().file(Path.of("lockstep.properties")).environment().load();
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        HttpServer http = HttpServer.create(address, 0);

        RaftHost host = config.hostBuilder().start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> close(host)));
        RaftGroup group = host.open("inventory", new Inventory());
        group.awaitReady().join();

        http.createContext("/", new Server(group)::handle);
        http.createContext("/raft/leader", exchange -> leader(exchange, group.status()));
        http.setExecutor(Executors.newFixedThreadPool(16));
        http.start();
        System.out.println(config.node() + " is ready on port " + port);
    }

    void handle(HttpExchange exchange) throws IOException {
        String name = exchange.getRequestURI().getPath().substring(1);
        String order = exchange.getRequestURI().getQuery();
        String body = new String(exchange.getRequestBody().readNBytes(64), UTF_8);
        try {
            var call =
                    switch (exchange.getRequestMethod()) {
                        case "POST" -> {
                            int amount = Integer.parseInt(body);
                            yield session.propose(
                                    order == null
                                            ? new Add(name, amount)
                                            : new Reserve(order, name, amount));
                        }
                        case "PUT" -> session.propose(new Inventory.Confirm(name));
                        default -> inventory.query(new Inventory.Count(name));
                    };
            Inventory.Result result = call.join();
            if (result instanceof Inventory.Available available) {
                respond(exchange, 200, Long.toString(available.count()));
            } else {
                respond(exchange, 400, result.toString());
            }
        } catch (NumberFormatException e) {
            respond(exchange, 400, "expected a number");
        } catch (CompletionException e) {
            int status = 504; // the command may have been applied
            if (e.getCause() instanceof NotDone notDone) { // nothing happened
                status = notDone.isRetryable() ? 503 : 400;
            }
            respond(exchange, status, String.valueOf(e.getCause()));
        }
    }

    /** Responds with the term, and with status 200 only on the leader. */
    private static void leader(HttpExchange exchange, GroupStatus status) throws IOException {
        boolean isLeader = status.node().equals(status.leader());
        respond(exchange, isLeader ? 200 : 503, Long.toString(status.term()));
    }

    private static void respond(HttpExchange exchange, int status, String text) throws IOException {
        try (exchange) {
            byte[] body = (text + "\n").getBytes(UTF_8);
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private static void close(RaftHost host) {
        try {
            host.close(); // transfers leadership, so the others need no election timeout
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
