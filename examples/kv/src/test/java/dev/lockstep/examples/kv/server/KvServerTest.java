package dev.lockstep.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.examples.kv.protocol.ReplyMemory;
import dev.lockstep.examples.kv.protocol.RequestMemory;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.spi.MemoryUse;
import io.netty.channel.epoll.Epoll;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class KvServerTest {
    private TestServer server;
    private RespClient client;

    @BeforeEach
    void start() throws IOException {
        server = new TestServer();
        client = server.connect();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @Test
    void pipelineIsAnsweredInOrderAndSharesLogEntries() throws IOException {
        int count = 5000;
        for (int i = 0; i < count; i++) {
            client.send("SET", "k", "v" + i);
            client.send(i % 3 == 0 ? new String[] {"GET", "k"} : new String[] {"ECHO", "v" + i});
        }
        for (int i = 0; i < count; i++) {
            assertThat(client.receive()).isEqualTo(Reply.ok());
            assertThat(client.receive()).isEqualTo(Reply.bulk("v" + i));
        }
        assertThat(server.group.log().size()).isLessThan(count / 10);
    }

    @Test
    void requestsWaitForTheBatchInFlight() throws IOException {
        server.group.hold();
        client.send("SET", "k", "1");
        client.flush();
        Awaitility.await().until(server.group::isHoldingSome);
        client.send("INCR", "k");
        client.send("PING");
        server.group.release();
        assertThat(client.receive()).isEqualTo(Reply.ok());
        assertThat(client.receive()).isEqualTo(Reply.of(2));
        assertThat(client.receive()).isEqualTo(new Reply.Status("PONG"));
    }

    @Test
    void readOnlyPipelineWritesNoLogEntry() throws IOException {
        client.call("SET", "k", "v");
        for (int i = 0; i < 10; i++) {
            client.send("GET", "k");
        }
        for (int i = 0; i < 10; i++) {
            assertThat(client.receive()).isEqualTo(Reply.bulk("v"));
        }
        assertThat(server.group.log()).hasSize(1);
    }

    @Test
    void readOfExpiredKeyGoesThroughTheLog() throws IOException {
        client.call("SET", "k", "v", "PX", "100");
        server.clock.advance(99);
        assertThat(client.call("GET", "k")).isEqualTo(Reply.bulk("v"));
        assertThat(client.call("PTTL", "k")).isEqualTo(Reply.of(1));
        server.clock.advance(1);
        assertThat(client.call("GET", "k")).isEqualTo(Reply.nil());
        assertThat(client.call("DBSIZE")).isEqualTo(Reply.of(0));
    }

    @Test
    void batchContinuesAfterTheResultSizeLimit() throws IOException {
        client.call("SET", "big", "x".repeat(KvStore.MAX_VALUE_BYTES));
        for (int i = 0; i < 5; i++) {
            client.send("INCR", "n");
            client.send("GET", "big");
        }
        for (int i = 1; i <= 5; i++) {
            assertThat(client.receive()).isEqualTo(Reply.of(i));
            assertThat(client.receive()).isInstanceOf(Reply.Bulk.class);
        }
    }

    @Test
    void largeReadHasTheSameLimitAmongWrites() throws IOException {
        String[] large = {"MGET", "big", "big", "big", "n"};
        client.call("SET", "big", "x".repeat(KvStore.MAX_VALUE_BYTES));
        for (int i = 1; i <= 3; i++) {
            client.send(large);
            client.send("INCR", "n");
            client.send("PTTL", "n");
        }
        for (int i = 1; i <= 3; i++) {
            assertThat(lastOf(client.receive()))
                    .isEqualTo(i == 1 ? Reply.nil() : Reply.bulk("" + (i - 1)));
            assertThat(client.receive()).isEqualTo(Reply.of(i));
            assertThat(client.receive()).isEqualTo(Reply.of(-1));
        }
    }

    @Test
    void largeReadOfExpiredKeySucceeds() throws IOException {
        client.call("SET", "big", "x".repeat(KvStore.MAX_VALUE_BYTES));
        client.call("SET", "k", "v", "PX", "100");
        server.clock.advance(100);
        assertThat(lastOf(client.call("MGET", "big", "big", "big", "k"))).isEqualTo(Reply.nil());
    }

    private static Reply lastOf(Reply many) {
        List<? extends Reply> all = ((Reply.Array) many).all();
        return all.get(all.size() - 1);
    }

    @Test
    void clientThatDoesNotReadIsThrottledAndDisconnected() throws IOException {
        try (TestServer shortTimeout = new TestServer(Duration.ofMillis(100));
                RespClient other = shortTimeout.connect();
                RespClient deaf = shortTimeout.connect()) {
            // Requests fit in one packet, because the timeout also applies to incomplete ones.
            assertThat(deaf.call("SETRANGE", "big", "" + (KvStore.MAX_VALUE_BYTES - 1), "x"))
                    .isEqualTo(Reply.of(KvStore.MAX_VALUE_BYTES));
            for (int i = 0; i < 256; i++) {
                deaf.send("GET", "big");
            }
            deaf.flush();
            Awaitility.await().until(() -> countClients(other) == 1);
            // The bound is slightly above the capacity of the kernel's buffers.
            assertThat(shortTimeout.group.answeredBytes())
                    .isLessThan(64L * KvStore.MAX_VALUE_BYTES);
        }
    }

    @Test
    void unreadLargeRepliesDoNotStarveOtherClients() throws IOException {
        client.call("SET", "big", "x".repeat(KvStore.MAX_VALUE_BYTES));
        String[] large = new String[21];
        Arrays.fill(large, "big");
        large[0] = "MGET";
        long replyBytes = 20L * KvStore.MAX_VALUE_BYTES;
        try (RespClient slow = server.connect();
                RespClient deaf = server.connect()) {
            for (RespClient each : List.of(slow, deaf)) {
                each.send(large);
                each.flush();
            }
            Awaitility.await().until(() -> server.replies.usedBytes() > 2 * replyBytes);
            assertThat(client.call(large)).isEqualTo(Reply.failure(ReplyMemory.FULL));
            assertThat(client.call("GET", "big")).isInstanceOf(Reply.Bulk.class);
            assertThat(slow.receive()).isInstanceOf(Reply.Array.class);
            Awaitility.await().until(() -> server.replies.usedBytes() < 2 * replyBytes);
            assertThat(client.call(large)).isInstanceOf(Reply.Array.class);
        }
        Awaitility.await().until(() -> server.replies.usedBytes() == 0);
    }

    @Test
    void queuedRequestsLeaveMemoryForPeers() {
        RequestMemory.Share share = server.requests.new Share();
        for (long bytes = 0; !server.requests.isFull(); bytes += 1024) {
            share.set(bytes);
        }
        assertThat(server.requestBudget.usedBytes()).isGreaterThan(8 << 20);
        assertThat(server.requestBudget.freeBytes(MemoryUse.INCOMING)).isGreaterThan(8 << 20);
    }

    @Test
    void defaultMaxmemoryFitsBesideTheBudget() {
        assertThat(MemoryLimitTicker.ofHeap(128 << 20, 32 << 20)).isEqualTo((64 << 20) / 3);
        assertThat(MemoryLimitTicker.ofHeap(1024 << 20, 256 << 20)).isEqualTo(320 << 20);
        assertThat(MemoryLimitTicker.ofHeap(1024 << 20, 512 << 20)).isEqualTo(240 << 20);
    }

    @Test
    void replyOverBudgetIsRejectedWithTheRightOutcome() throws IOException {
        String large = "x".repeat(KvStore.MAX_VALUE_BYTES);
        client.call("SET", "k", large);
        server.replies.add(TestServer.REPLY_BYTES - 1);
        assertThat(client.call("GET", "k")).isEqualTo(Reply.failure(ReplyMemory.FULL));
        assertThat(client.call("ECHO", large)).isEqualTo(Reply.failure(ReplyMemory.FULL));
        assertThat(((Reply.Failure) client.call("GETSET", "k", "v")).text())
                .startsWith("OUTCOMEUNKNOWN ");
        assertThat(client.call("GET", "k")).isEqualTo(Reply.bulk("v"));
    }

    @Test
    void pipelineIsAnsweredInPartsWhileMemoryIsFull() throws IOException {
        server.replies.add(TestServer.REPLY_BYTES);
        for (int i = 0; i < 5000; i++) {
            client.send("INCR", "n");
            client.send("PING");
        }
        for (int i = 1; i <= 5000; i++) {
            assertThat(client.receive()).isEqualTo(Reply.of(i));
            assertThat(client.receive()).isEqualTo(new Reply.Status("PONG"));
        }
    }

    /** In Linux's socket table, timer 2 is the keepalive timer, in hundredths of a second. */
    @Test
    void connectionsUseTcpKeepalive() throws IOException {
        assumeTrue(Epoll.isAvailable(), "another system has its own times");
        client.call("PING");
        Pattern idle =
                Pattern.compile(":%04X [0-9A-F]+:.{4} 01 .{17} 02:(.{8})".formatted(server.port()));
        Awaitility.await() // another timer runs until the reply is acknowledged
                .untilAsserted(
                        () ->
                                assertThat(idle.matcher(sockets()).results())
                                        .singleElement()
                                        .extracting(found -> Integer.parseInt(found.group(1), 16))
                                        .satisfies(rest -> assertThat(rest).isBetween(1, 30_000)));
    }

    private static String sockets() throws IOException {
        Path ofIpv6 = Path.of("/proc/net/tcp6");
        return Files.readString(Path.of("/proc/net/tcp"))
                + (Files.exists(ofIpv6) ? Files.readString(ofIpv6) : "");
    }

    @Test
    void incompleteRequestTimesOut() throws IOException {
        try (TestServer shortTimeout = new TestServer(Duration.ofMillis(100));
                RespClient idle = shortTimeout.connect()) {
            List<RespClient> halves = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                RespClient half = shortTimeout.connect();
                halves.add(half);
                half.sendRaw("*1\r\n$4\r\nPING\r\n*3\r\n$3\r\nSET\r\n$1048576\r\nx");
                half.flush();
            }
            for (RespClient half : halves) {
                assertThat(half.receive()).isEqualTo(new Reply.Status("PONG"));
                assertThatThrownBy(half::receive).isInstanceOf(EOFException.class);
            }
            assertThat(idle.call("PING")).isEqualTo(new Reply.Status("PONG"));
            Awaitility.await().until(() -> shortTimeout.requests.usedBytes() == 0);
        }
    }

    @Test
    void slowlySentRequestTimesOut() throws IOException {
        try (TestServer shortTimeout = new TestServer(Duration.ofMillis(100));
                RespClient slow = shortTimeout.connect()) {
            slow.sendRaw("*3\r\n$3\r\nSET\r\n$1048576\r\n");
            Awaitility.await()
                    .pollInterval(Duration.ofMillis(10))
                    .untilAsserted(
                            () ->
                                    assertThatThrownBy(
                                                    () -> {
                                                        slow.sendRaw("x");
                                                        slow.flush();
                                                    })
                                            .isInstanceOf(IOException.class));
        }
    }

    @Test
    void queuedRequestsAreRejectedWhileMemoryIsFull() throws IOException {
        RequestMemory.Share others = server.requests.new Share();
        others.set(16 * 1024 * 1024);
        client.send("SET", "k", "1");
        client.send("SET", "k", "2");
        assertThat(client.receive()).isEqualTo(Reply.ok());
        assertThat(client.receive()).isEqualTo(Reply.failure(RequestMemory.FULL));
        assertThat(client.call("SET", "k", "x".repeat(4096)))
                .as("a larger one, even alone")
                .isEqualTo(Reply.failure(RequestMemory.FULL));
        others.set(0);
        assertThat(client.call("GET", "k")).isEqualTo(Reply.bulk("1"));
    }

    private static int countClients(RespClient asking) throws IOException {
        String info = ((Reply.Bulk) asking.call("INFO", "clients")).bytes().asString();
        return Integer.parseInt(info.replaceAll("(?s).*connected_clients:(\\d+).*", "$1"));
    }

    @Test
    void oversizedRequestIsRejectedWithoutDisconnecting() throws IOException {
        String tooLong = "x".repeat(KvStore.MAX_VALUE_BYTES + 1);
        assertThat(client.call("SET", "k", tooLong)).isEqualTo(Reply.failure(KvStore.TOO_LONG));
        String large = "x".repeat(KvStore.MAX_VALUE_BYTES);
        assertThat(client.call("MSET", "a", large, "b", large))
                .isEqualTo(
                        Reply.failure(
                                "ERR request exceeds maximum allowed size (2031616 bytes); split it into smaller commands"));
        assertThat(client.call("SET", "k", large)).isEqualTo(Reply.ok());
        assertThat(client.call("STRLEN", "k")).isEqualTo(Reply.of(large.length()));
        assertThat(client.call("APPEND", "k", "y")).isEqualTo(Reply.failure(KvStore.TOO_LONG));
    }

    @Test
    void acceptsInlineCommands() throws IOException {
        client.sendRaw("SET k \"a b\"\r\n\r\nget k\r\n");
        assertThat(client.receive()).isEqualTo(Reply.ok());
        assertThat(client.receive()).isEqualTo(Reply.bulk("a b"));
    }

    @Test
    void protocolErrorClosesTheConnection() throws IOException {
        assertBreaks("SET k \"a\r\n", "ERR Protocol error: unbalanced quotes in request");
        assertBreaks("*1\r\n:5\r\n", "ERR Protocol error: expected '$'");
        assertBreaks("*1\r\n$-1\r\n", "ERR Protocol error: invalid bulk length");
        assertBreaks("*2000000\r\n", "ERR Protocol error: invalid multibulk length");
        assertBreaks("$4\r\nPING\r\n", "ERR Protocol error: expected '*'");
        assertBreaks("*1\r\n$x\r\n", null);
        assertBreaks("*1\r\n$1000000000\r\n", null);
    }

    @Test
    void httpRequestCannotRunCommands() throws IOException {
        String error = "ERR Protocol error: this is not an HTTP server";
        String head = "Host: localhost:6379\r\nContent-Length: 13\r\n\r\nSET k v\r\n";
        assertBreaks("POST / HTTP/1.1\r\n" + head, error);
        assertBreaks(head, error);
        assertThat(server.group.log()).isEmpty();
    }

    @Test
    void halfClosedClientGetsEveryReply() throws IOException {
        assertThat(repliesAfterHalfClose("")).isEmpty();
        assertThat(repliesAfterHalfClose("SET k v\r\n".repeat(3000) + "*2\r\n$3\r\nDEL\r\n$1\r\nk"))
                .isEqualTo("+OK\r\n".repeat(3000));
        assertThat(repliesAfterHalfClose("GET k\n")).isEqualTo("$1\r\nv\r\n");
        client.call("SET", "large", "x".repeat(1_000_000));
        assertThat(repliesAfterHalfClose("GET large\n".repeat(12)).length())
                .isEqualTo(12 * 1_000_012);
    }

    @Test
    void halfCloseEndsAWaitWithoutTimeout() throws IOException {
        server.group.copies(1);
        assertThat(repliesAfterHalfClose("WAIT 5 0\nPING\n")).isEqualTo(":1\r\n+PONG\r\n");
    }

    private String repliesAfterHalfClose(String requests) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            socket.setSoTimeout(10_000);
            socket.getOutputStream().write(requests.getBytes(StandardCharsets.UTF_8));
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private void assertBreaks(String bytes, String error) throws IOException {
        try (RespClient breaking = server.connect()) {
            breaking.sendRaw("*1\r\n$4\r\nPING\r\n" + bytes + "*1\r\n$4\r\nPING\r\n");
            assertThat(breaking.receive()).isEqualTo(new Reply.Status("PONG"));
            Reply failure = breaking.receive();
            assertThat(((Reply.Failure) failure).text())
                    .startsWith(error == null ? "ERR Protocol error: " : error);
            assertThatThrownBy(breaking::receive).isInstanceOf(EOFException.class);
        }
    }

    @Test
    void quitAnswersAndEndsTheConnection() throws IOException {
        client.send("SET", "k", "v");
        client.send("QUIT");
        client.send("SET", "k", "after");
        assertThat(client.receive()).isEqualTo(Reply.ok());
        assertThat(client.receive()).isEqualTo(Reply.ok());
        assertThatThrownBy(client::receive).isInstanceOf(IOException.class);
        try (RespClient other = server.connect()) {
            assertThat(other.call("GET", "k")).isEqualTo(Reply.bulk("v"));
        }
    }

    @Test
    void eachFailureHasItsOwnErrorReply() throws IOException {
        assertFails(new OutcomeUnknown("the leader was lost"), "OUTCOMEUNKNOWN ");
        assertFails(new NotDone(NotDone.Reason.NO_LEADER, "no leader for 10 s"), "CLUSTERDOWN ");
        assertFails(new Overloaded("64 MiB wait", Duration.ofMillis(10)), "OVERLOADED ");
        assertFails(new NotDone(NotDone.Reason.REFUSED, "the leader is leaving"), "TRYAGAIN ");
        assertFails(new NotDone(NotDone.Reason.TOO_LARGE, "above 2 MiB"), "ERR ");
        assertFails(new IllegalStateException("a bug"), "OUTCOMEUNKNOWN internal error");
        assertThat(client.call("SET", "k", "v")).isEqualTo(Reply.ok());
    }

    private void assertFails(RuntimeException failure, String begin) throws IOException {
        server.group.failNext(failure);
        client.send("PING");
        client.send("SET", "k", "v");
        assertThat(client.receive()).isEqualTo(new Reply.Status("PONG"));
        assertThat(((Reply.Failure) client.receive()).text()).startsWith(begin);
    }

    @Test
    @Tag("slow")
    void stopsReadingFromAClientWithQueuedRequests() throws Exception {
        server.group.hold();
        Thread writer;
        try (Socket flood = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            flood.setSoTimeout(2000);
            byte[] request =
                    ("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$10000\r\n" + "x".repeat(10_000) + "\r\n")
                            .getBytes(StandardCharsets.US_ASCII);
            writer = new Thread(() -> write(flood, request));
            writer.start();
            // No request completes, so the server must stop reading. The kernel buffers a few
            // megabytes.
            assertThatThrownBy(() -> flood.getInputStream().read())
                    .isInstanceOf(SocketTimeoutException.class);
            assertThat(writer.isAlive()).as("64 MB were taken").isTrue();
        }
        writer.join();
    }

    private static void write(Socket flood, byte[] request) {
        try {
            for (int i = 0; i < 6400; i++) {
                flood.getOutputStream().write(request);
            }
        } catch (IOException e) {
            // The test is over.
        }
    }

    @Test
    void reportsPortInUse() throws IOException {
        InetSocketAddress taken =
                new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
        String systemText; // in the user's language
        try (ServerSocket second = new ServerSocket()) {
            systemText = catchThrowable(() -> second.bind(taken)).getMessage();
        }

        assertThatThrownBy(() -> KvServer.start(server.group, server.store, server.clock, taken))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(
                        systemText.contains("in use") ? "the port is in use" : systemText);
    }
}
