package dev.lockstep.raft.benchmarks.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.benchmarks.replication.load.Payloads;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class DelayProxyTest {
    @Test
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void forwardsBothDirectionsAndClosesAfterTheLastByte() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        byte[] response = Payloads.RANDOM.next(200_000);
        try (var listener = new ServerSocket(0, 1, loopback);
                var proxy = new DelayProxy(0, listener.getLocalPort(), Duration.ofMillis(1));
                var client = new Socket(loopback, proxy.port())) {
            client.getOutputStream().write(7);
            try (Socket server = listener.accept()) {
                assertThat(server.getInputStream().read()).isEqualTo(7);
                server.getOutputStream().write(response);
            }

            assertThat(client.getInputStream().readAllBytes()).isEqualTo(response);
        }
    }
}
