package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.examples.kv.notification.EventClasses;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.storage.FileStorage;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Writes through one node and subscribes on another. */
@Tag("slow")
@Timeout(60)
class NotificationsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final InetSocketAddress ANY_PORT =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    @TempDir private Path directory;
    private List<PeerAddress> peers;
    private KvNode one;
    private KvNode two;
    private RespClient writer;
    private RespClient subscriber;

    @BeforeEach
    void startCluster() throws IOException {
        List<Integer> ports = TestPorts.reserve(2);
        peers =
                List.of(
                        PeerAddress.parse("n1=127.0.0.1:" + ports.get(0)),
                        PeerAddress.parse("n2=127.0.0.1:" + ports.get(1)));
        one = start("n1");
        two = start("n2");
        writer = RespClient.connect(one.redisPort(), TIMEOUT);
        subscriber = RespClient.connect(two.redisPort(), TIMEOUT);
        assertThat(writer.call("CONFIG", "GET", EventClasses.SETTING))
                .isEqualTo(array(EventClasses.SETTING, ""));
        await().atMost(TIMEOUT).until(() -> select("KEA").equals(Reply.ok()));
    }

    private KvNode start(String node) throws IOException {
        return KvNode.start(
                new KvNode.Config(
                        new ClusterId("events"),
                        NodeId.of(node),
                        peers,
                        peers.stream().map(PeerAddress::node).toList(),
                        FileStorage.in(directory.resolve(node)),
                        ANY_PORT,
                        KvNode.options(Duration.ofSeconds(3))));
    }

    @AfterEach
    void stop() throws IOException {
        writer.close();
        subscriber.close();
        one.close();
        two.close();
    }

    private Reply select(String classes) throws IOException {
        return writer.call("CONFIG", "SET", EventClasses.SETTING, classes);
    }

    private static Reply array(Object... parts) {
        return new Reply.Array(
                Arrays.stream(parts)
                        .map(
                                part ->
                                        part instanceof Integer n
                                                ? Reply.of(n)
                                                : Reply.bulk((String) part))
                        .toList());
    }

    @Test
    void subscriberReceivesSelectedEventsUntilItsReplicaCloses() throws IOException {
        String key = "__keyspace@0__:k";
        String events = "__keyevent*";
        writer.call("SET", "k", "earlier");
        assertThat(subscriber.call("SUBSCRIBE", key)).isEqualTo(array("subscribe", key, 1));
        writer.call("SET", "other", "v");
        writer.call("SET", "k", "v", "PX", "1");
        for (String event : List.of("set", "expire", "expired")) {
            assertThat(subscriber.receive()).isEqualTo(array("message", key, event));
        }
        assertThat(subscriber.call("PING")).isEqualTo(array("pong", ""));
        assertThat(subscriber.call("GET", "k").toString()).contains("Can't execute 'get'");
        assertThat(subscriber.call("PSUBSCRIBE", events)).isEqualTo(array("psubscribe", events, 2));
        assertThat(subscriber.call("UNSUBSCRIBE")).isEqualTo(array("unsubscribe", key, 1));

        assertThat(select("Q").toString()).contains("Invalid event class");
        select("Eg");
        writer.call("SET", "k", "v");
        writer.call("DEL", "k");
        assertThat(subscriber.receive())
                .isEqualTo(array("pmessage", events, "__keyevent@0__:del", "k"));
        assertThat(subscriber.call("RESET")).isEqualTo(new Reply.Status("RESET"));
        assertThat(subscriber.call("CONFIG", "GET", "notify*"))
                .isEqualTo(array(EventClasses.SETTING, "gE"));

        subscriber.call("SUBSCRIBE", key);
        two.group().close();
        assertThatThrownBy(subscriber::receive).isInstanceOf(EOFException.class);
    }

    @Test
    void resp3SubscriberReceivesPushesAndRunsCommands() throws IOException {
        String channel = "__keyevent@0__:set";
        String message = "3|$7|message|$18|" + channel + "|$1|k|";
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), two.redisPort())) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            assertThat(
                            exchange(
                                    socket,
                                    "HELLO 3|GET k|SUBSCRIBE " + channel + "|GET k|PING|",
                                    "+PONG|"))
                    .endsWith("*0|_|>3|$9|subscribe|$18|" + channel + "|:1|_|+PONG|");
            writer.call("SET", "k", "v");
            assertThat(exchange(socket, "", "|k|")).isEqualTo(">" + message);

            assertThat(exchange(socket, "GET x|HELLO 2|GET x|", "context|"))
                    .startsWith("_|*14|")
                    .contains("-ERR Can't execute 'get'");
            writer.call("SET", "k", "v");
            assertThat(exchange(socket, "", "|k|")).isEqualTo("*" + message);
        }
    }

    /** Sends inline commands and reads up to the given end. A '|' stands for a line end. */
    private static String exchange(Socket socket, String commands, String end) throws IOException {
        socket.getOutputStream()
                .write(commands.replace("|", "\r\n").getBytes(StandardCharsets.UTF_8));
        String replies = "";
        while (!replies.endsWith(end)) {
            int next = socket.getInputStream().read();
            assertThat(next).as("the byte after %s", replies).isNotNegative();
            replies = (replies + (char) next).replace("\r\n", "|");
        }
        return replies;
    }

    @Test
    void subscriberWithCostlyPatternsIsDisconnected() throws IOException {
        for (int i = 0; i < 10; i++) {
            subscriber.call("PSUBSCRIBE", "*" + "?".repeat(1000) + i + "*");
        }
        assertThat(writer.call("SET", "k".repeat(1_000_000), "v")).isEqualTo(Reply.ok());
        assertThatThrownBy(subscriber::receive).isInstanceOf(EOFException.class);
    }

    @Test
    void slowSubscriberIsDisconnected() throws IOException {
        for (int stars = 1; stars <= 32; stars++) {
            subscriber.call("PSUBSCRIBE", "*".repeat(stars) + "__keyevent*");
        }
        select("EA");
        for (int i = 0; i < 4; i++) {
            assertThat(writer.call("SET", "k".repeat(500_000), "v")).isEqualTo(Reply.ok());
        }
        try (RespClient other = RespClient.connect(two.redisPort(), TIMEOUT)) {
            await().atMost(TIMEOUT)
                    .until(
                            () ->
                                    ((Reply.Bulk) other.call("INFO"))
                                            .bytes()
                                            .asString()
                                            .contains("connected_clients:1\r"));
        }
    }
}
