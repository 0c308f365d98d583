package dev.lockstep.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** A payout service that refuses the recipient "closed". When failing, it pays but returns 503. */
final class DemoPayoutService implements AutoCloseable {
    final AtomicLong requests = new AtomicLong();
    final AtomicLong paidCents = new AtomicLong();
    volatile boolean failing;

    private final Set<String> paidKeys = ConcurrentHashMap.newKeySet();
    private final HttpServer server;

    DemoPayoutService() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::handle);
        server.start();
    }

    String url() {
        return "http://localhost:" + server.getAddress().getPort();
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            Payment payout = Json.GSON.fromJson(body, Payment.class);
            int status = payout.to().equals("closed") ? 422 : 200;
            if (status == 200
                    && paidKeys.add(exchange.getRequestHeaders().getFirst("Idempotency-Key"))) {
                paidCents.addAndGet(payout.cents());
            }
            requests.incrementAndGet();
            exchange.sendResponseHeaders(failing ? 503 : status, -1);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
