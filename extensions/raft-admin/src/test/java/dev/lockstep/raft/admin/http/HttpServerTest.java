package dev.lockstep.raft.admin.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.runtime.LoggedLines;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class HttpServerTest {
    private static final String JSON = "Content-Type: application/json\r\n";
    private static final String TOKEN = "Authorization: Bearer secret\r\n";
    private static final Duration SHORT = Duration.ofMillis(100);
    private static final Duration LONG = Duration.ofMinutes(1);

    private final Map<String, Route> routes = new ConcurrentHashMap<>();
    private final List<Socket> sockets = new ArrayList<>();
    private final AtomicInteger changes = new AtomicInteger();
    private final CompletableFuture<Response> result = new CompletableFuture<>();
    private final Semaphore closedStreams = new Semaphore(0);
    private HttpServer server;
    private int port;

    private void start() throws IOException {
        start(LONG, LONG, LONG);
    }

    private void start(Duration request, Duration response, Duration change) throws IOException {
        route("/live", Route.Kind.PROBE, Response.text(200, "live\n"));
        routes.put(
                "/change",
                new Route(
                        Route.Kind.CHANGE,
                        any -> {
                            changes.incrementAndGet();
                            return result;
                        }));
        server =
                new HttpServer(
                        "n1",
                        routes::get,
                        new AccessPolicy(
                                AccessPolicy.only("secret"), null, List::of, true, List.of()),
                        null,
                        new HttpServer.Timeouts(request, response, change));
        port = server.listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    }

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        server.close();
    }

    @Test
    void servesOneGetOrHeadPerConnection() throws IOException {
        start();
        assertThat(call("GET /live?x=1", ""))
                .contains("200 OK", "default-src 'none'", "nosniff")
                .endsWith("\r\n\r\nlive\n");
        assertThat(call("HEAD /live", "")).contains("content-length: 5").endsWith("\r\n\r\n");
        assertThat(call("POST /live", "")).startsWith("HTTP/1.1 405");
        assertThat(call("GET /other", "")).startsWith("HTTP/1.1 404");
        assertThat(read(send(request("GET /live", "").repeat(2)))).containsOnlyOnce("200 OK");
    }

    @Test
    void probesAnswerOptionsLikeGetEvenWithoutAHostHeader() throws IOException {
        start();
        route("/ready", Route.Kind.PROBE, Response.text(503, "not ready\n"));
        route("/read", Route.Kind.READ, Response.text(200, "status\n"));
        for (String path : List.of("/live", "/ready")) {
            assertThat(read(send("OPTIONS " + path + " HTTP/1.0\r\n\r\n")))
                    .isEqualTo(call("GET " + path, ""));
        }
        assertThat(call("OPTIONS /read", "")).startsWith("HTTP/1.1 405");
        assertThat(call("OPTIONS /change", TOKEN + JSON)).startsWith("HTTP/1.1 405");
    }

    @Test
    void rejectsMalformedAndOversizedRequests() throws IOException {
        start();
        assertThat(
                        List.of(
                                call("GET /" + "x".repeat(5000), ""),
                                call("GET /live", "X: " + "y".repeat(10_000) + "\r\n"),
                                call("GET /live?%zz", ""),
                                read(send("not http at all\r\n\r\n"))))
                .allMatch(response -> response.startsWith("HTTP/1.1 400"));
        assertThat(
                        read(
                                send(
                                        request(
                                                        "POST /change",
                                                        TOKEN + JSON + "Content-Length: 70000\r\n")
                                                + " ".repeat(70_000))))
                .startsWith("HTTP/1.1 413")
                .contains("NOT_DONE");
        assertThat(changes).hasValue(0);
    }

    @Test
    void oversizedBodyIsRefusedBeforeItEnds() throws IOException {
        start();
        String headers = TOKEN + JSON + "Content-Length: 99999999999\r\n";
        String chunked = request("POST /change", TOKEN + JSON + "Transfer-Encoding: chunked\r\n");
        assertThat(
                        List.of(
                                call("POST /change", headers),
                                call("POST /change", headers + "Expect: 100-continue\r\n"),
                                read(send(chunked + "fffff\r\n" + " ".repeat(70_000)))))
                .allMatch(response -> response.startsWith("HTTP/1.1 413"));
        assertThat(changes).hasValue(0);
    }

    @Test
    void clientThatSendsAWholeOversizedBodyStillReadsTheRefusal() throws IOException {
        start();
        Socket socket =
                send(request("POST /change", TOKEN + JSON + "Content-Length: 16000000\r\n"));
        socket.getOutputStream().write(new byte[16_000_000]);
        assertThat(read(socket)).startsWith("HTTP/1.1 413");
    }

    @Test
    void halfClosedConnectionIsAnsweredOnlyIfItsRequestIsComplete() throws IOException {
        start();
        Socket complete = send(request("POST /change", TOKEN + JSON));
        complete.shutdownOutput();
        await().until(() -> changes.get() == 1);
        Socket truncated =
                send(request("POST /change", TOKEN + JSON + "Content-Length: 9\r\n") + "{}");
        truncated.shutdownOutput();
        assertThat(read(truncated)).isEmpty();

        result.complete(Response.json(200, Map.of()));

        assertThat(read(complete)).startsWith("HTTP/1.1 200");
        assertThat(changes).hasValue(1);
    }

    @Test
    void closeAnswersAcceptedRequestsAfterReleasingThePort() throws IOException {
        start();
        Socket late = send("GET /live");
        Socket running = send(request("POST /change", TOKEN + JSON));
        await().until(() -> changes.get() == 1);

        CompletableFuture<Void> closed = CompletableFuture.runAsync(server::close);
        await().pollInterval(Duration.ofMillis(10)).until(this::refusesConnections);
        late.getOutputStream().write(request("", "").getBytes(UTF_8));
        result.complete(Response.json(200, Map.of()));

        assertThat(read(running)).startsWith("HTTP/1.1 200");
        assertThat(read(late)).startsWith("HTTP/1.1 200");
        closed.join();
    }

    @Test
    @Tag("slow")
    void closeReportsARequestThatDoesNotEndAsUnknown() throws IOException {
        start();
        Socket silent = send("");
        Socket running = send(request("POST /change", TOKEN + JSON));
        await().until(() -> changes.get() == 1);

        server.close();

        assertThat(read(running)).startsWith("HTTP/1.1 503").contains("UNKNOWN");
        assertThat(read(silent)).isEmpty();
    }

    @Test
    void restartsUnderLoadAnswerEveryChangeThatRan() throws Exception {
        AtomicInteger answered = new AtomicInteger();
        result.complete(Response.json(200, Map.of()));
        for (int round = 0; round < 3; round++) {
            start();
            List<Thread> callers = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                callers.add(new Thread(() -> changeUntilClosed(answered)));
            }
            int before = answered.get();
            callers.forEach(Thread::start);
            await().pollInterval(Duration.ofMillis(5)).until(() -> answered.get() > before + 20);
            server.close();
            for (Thread caller : callers) {
                caller.join();
            }
            assertThat(answered).hasValue(changes.get());
        }
    }

    private void changeUntilClosed(AtomicInteger answered) {
        while (true) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                socket.getOutputStream()
                        .write(request("POST /change", TOKEN + JSON).getBytes(UTF_8));
                answered.addAndGet(read(socket).startsWith("HTTP/1.1 200") ? 1 : 0);
            } catch (IOException closed) {
                return;
            }
        }
    }

    private boolean refusesConnections() {
        try {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
            return false;
        } catch (IOException refused) {
            return true;
        }
    }

    @Test
    void internalErrorReturns500() throws IOException {
        start();
        routes.put(
                "/metrics",
                new Route(
                        Route.Kind.PROBE,
                        any -> {
                            throw new IllegalStateException("a gauge is broken");
                        }));
        assertThat(call("GET /metrics", ""))
                .startsWith("HTTP/1.1 500")
                .contains("see the server log");
    }

    @Test
    void changeNeedsTheTokenJsonAndTheSameOrigin() throws IOException {
        start();
        result.complete(Response.json(200, Map.of()));
        assertThat(call("POST /change", JSON)).startsWith("HTTP/1.1 401");
        assertThat(call("POST /change", JSON + "Authorization: Bearer secre\r\n"))
                .startsWith("HTTP/1.1 401");
        assertThat(call("GET /change", JSON + TOKEN)).startsWith("HTTP/1.1 405");
        assertThat(call("POST /change", TOKEN)).startsWith("HTTP/1.1 415");
        assertThat(call("POST /change", JSON + TOKEN + "Origin: http://localhost:1\r\n"))
                .contains("CROSS_ORIGIN");
        assertThat(changes).hasValue(0);
        assertThat(call("POST /change", JSON + TOKEN + "Origin: http://localhost\r\n"))
                .contains("200 OK");
    }

    @Test
    void changeIsLoggedWithItsOutcomeButWithoutTheToken() throws IOException {
        LoggedLines lines = new LoggedLines("dev.lockstep.raft.admin.audit", Level.INFO);
        try (lines) {
            start();
            result.complete(Response.json(200, Map.of()));
            assertThat(call("POST /change", JSON + TOKEN)).contains("200 OK");
        }
        assertThat(lines.messages())
                .allMatch(line -> line.contains("POST /change from") && !line.contains("secret"))
                .satisfiesExactly(
                        first -> assertThat(first).endsWith("started"),
                        second -> assertThat(second).contains(": 200 "));
    }

    @Test
    void incompleteRequestIsDisconnected() throws IOException {
        start(SHORT, LONG, LONG);
        Socket socket = send("GET /li");
        try {
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        } catch (SocketException e) {
            // The timeout expired before the server read the bytes, so its close sent a reset.
            assertThat(e).hasMessageContaining("reset");
        }
    }

    @Test
    void slowChangeHasAnUnknownOutcome() throws IOException {
        start(LONG, LONG, SHORT);
        assertThat(call("POST /change", JSON + TOKEN))
                .startsWith("HTTP/1.1 504")
                .contains("UNKNOWN");
    }

    @Test
    @Tag("slow")
    void connectionLimitEvictsTheOldestWithoutCredentials() throws IOException {
        start();
        Socket change = send(request("POST /change", JSON + TOKEN));
        await().until(() -> changes.get() == 1);
        Socket oldest = send("");
        for (int i = 2; i < HttpServer.MAX_CONNECTIONS; i++) {
            send("");
        }
        assertThat(call("GET /live", "")).contains("200 OK");
        assertThat(read(oldest)).isEmpty();
        result.complete(Response.json(200, Map.of()));
        assertThat(read(change)).contains("200 OK");
    }

    @Test
    void failedStreamIsVisiblyIncomplete() throws Exception {
        start();
        failingDownload(-1, 100);
        assertThat(call("POST /download", JSON + TOKEN))
                .contains("chunked")
                .doesNotEndWith("0\r\n\r\n");
        failingDownload(100_000, 100);
        assertThat(call("POST /download", JSON + TOKEN))
                .contains("content-length: 100000")
                .hasSizeLessThan(100_000);
        closedStreams.acquire(2);
    }

    @Test
    void unreadStreamIsAborted() throws Exception {
        start(LONG, SHORT, LONG);
        failingDownload(-1, Long.MAX_VALUE);
        Socket socket = send(request("POST /download", JSON + TOKEN));
        closedStreams.acquire();
        assertThat(read(socket)).doesNotEndWith("0\r\n\r\n");
    }

    @Test
    @Tag("slow")
    void downloadsAreLimitedAndEndWithTheServer() throws Exception {
        start();
        failingDownload(-1, Long.MAX_VALUE);
        for (int i = 0; i < 4; i++) {
            assertThat(send(request("POST /download", JSON + TOKEN)).getInputStream().read())
                    .isEqualTo('H');
        }
        // A bounded read, because an admitted download never ends.
        assertThat(send(request("POST /download", JSON + TOKEN)).getInputStream().readNBytes(4096))
                .asString(UTF_8)
                .contains("OVERLOADED");
        assertThat(call("GET /live", "")).contains("200 OK");
        server.close();
        closedStreams.acquire(4);
    }

    private void failingDownload(long length, long kilobytes) {
        route(
                "/download",
                Route.Kind.DOWNLOAD,
                Response.stream(
                        "application/octet-stream",
                        length,
                        new Response.Body() {
                            @Override
                            public void writeTo(OutputStream out) throws IOException {
                                for (long i = 0; i < kilobytes; i++) {
                                    out.write(new byte[1000]);
                                }
                                out.flush();
                                throw new IOException("corrupt");
                            }

                            @Override
                            public void close() {
                                closedStreams.release();
                            }
                        }));
    }

    private void route(String path, Route.Kind kind, Response response) {
        routes.put(path, new Route(kind, any -> CompletableFuture.completedFuture(response)));
    }

    private static String request(String line, String headers) {
        return line + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n";
    }

    private String call(String line, String headers) throws IOException {
        return read(send(request(line, headers)));
    }

    private Socket send(String text) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        sockets.add(socket);
        socket.setSoTimeout(20_000);
        socket.getOutputStream().write(text.getBytes(UTF_8));
        return socket;
    }

    private static String read(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
}
