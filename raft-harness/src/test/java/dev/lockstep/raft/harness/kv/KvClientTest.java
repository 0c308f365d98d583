package dev.lockstep.raft.harness.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.testkit.check.Operation.Outcome;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import redis.clients.jedis.exceptions.JedisDataException;

class KvClientTest {
    @ParameterizedTest
    @CsvSource({
        ":1, OK",
        "-CLUSTERDOWN x, FAILED",
        "-TRYAGAIN x, FAILED",
        "-DISKFULL x, FAILED",
        "-OVERLOADED x, FAILED",
        "-OUTCOMEUNKNOWN x, UNKNOWN"
    })
    void classifiesReplies(String reply, Outcome outcome) throws IOException {
        assertThat(responseTo(reply + "\r\n").outcome()).isEqualTo(outcome);
    }

    @Test
    void lostConnectionAndUnexpectedErrorAreNotDefiniteFailures() {
        assertThatThrownBy(() -> responseTo("")).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> responseTo("-ERR syntax\r\n"))
                .isInstanceOf(JedisDataException.class);
    }

    private static Response responseTo(String reply) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                KvClient client =
                        new KvClient(
                                (InetSocketAddress) server.getLocalSocketAddress(),
                                Duration.ofSeconds(30));
                Socket socket = server.accept()) {
            socket.getOutputStream().write(reply.getBytes(StandardCharsets.US_ASCII));
            socket.shutdownOutput();
            return client.invoke(Request.of("register", "k", "cas", "1", "2"));
        }
    }
}
