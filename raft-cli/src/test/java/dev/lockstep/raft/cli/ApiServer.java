package dev.lockstep.raft.cli;

import com.google.gson.Gson;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.lockstep.raft.admin.local.ActivityRecorder;
import dev.lockstep.raft.admin.v1.AdminApi;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Clock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/** Serves a host's admin API on loopback, with the JDK's HTTP server. */
final class ApiServer implements AutoCloseable {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;
    private final AdminApi api;
    private final String token;

    ApiServer(RaftHost host, String token) throws IOException {
        this.token = token;
        api = new AdminApi(host, new ActivityRecorder(Clock.SYSTEM), SSLContext::getDefault);
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(threads);
        server.createContext("/", this::handle);
        server.start();
        host.advertise("admin", url());
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            AdminApi.Reply reply = reply(exchange);
            if (reply.body() instanceof AdminApi.Download download) {
                exchange.sendResponseHeaders(200, download.backup().info().bytes());
                download.backup().writeTo(exchange.getResponseBody(), false);
                return;
            }
            byte[] body = new Gson().toJson(reply.body()).getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().add("Content-Type", "application/json");
            exchange.sendResponseHeaders(reply.status(), body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private AdminApi.Reply reply(HttpExchange exchange) throws IOException {
        URI uri = exchange.getRequestURI();
        if (exchange.getRequestMethod().equals("GET")) {
            Map<String, String> query = new HashMap<>();
            Pattern.compile("(\\w+)=([^&]*)")
                    .matcher(String.valueOf(uri.getQuery()))
                    .results()
                    .forEach(pair -> query.put(pair.group(1), pair.group(2)));
            return api.get(uri.getPath(), query::get).join();
        }
        String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        return ("Bearer " + token).equals(exchange.getRequestHeaders().getFirst("Authorization"))
                ? api.post(uri.getPath(), body).join()
                : new AdminApi.Reply(401, Map.of());
    }

    @Override
    public void close() {
        server.stop(0);
        api.close();
        threads.shutdown();
    }
}
