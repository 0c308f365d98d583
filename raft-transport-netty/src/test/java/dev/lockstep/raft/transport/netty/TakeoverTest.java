package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A later boot connects while the connections of an earlier boot are open. */
@Tag("slow")
class TakeoverTest {
    private static final HostIdentity EARLIER = Samples.identity("n2", 1);
    private static final HostIdentity LATER = EARLIER.next(77);

    private final TestNet net = new TestNet("n1", "n2", "n3");

    @AfterEach
    void closeAll() {
        net.close();
    }

    @Test
    void copyOfARunningHostIsRejectedAndMakesNoMoreConnections() throws IOException {
        TestHost n1 = net.start("n1");
        TestHost original = net.start(EARLIER, TestNet.FAST);
        n1.awaitEvent("connected n2");
        original.awaitEvent("connected n1");
        List<HostIdentity> recorded = new CopyOnWriteArrayList<>();
        n1.memory =
                (peer, verdict) -> {
                    recorded.add(peer);
                    verdict.accept(null);
                };

        TestHost copy = net.startUnnamed(LATER, TestNet.FAST);
        copy.awaitRefusal();
        assertThat(copy.refusals).allMatch(LATER::isRejectedBy).noneMatch(EARLIER::isRejectedBy);
        original.send("n1", Samples.append("n2", 1, Payload.EMPTY));
        n1.awaitReceived(1);
        assertThat(original.refusals).isEmpty();
        assertThat(n1.events).doesNotContain("disconnected n2");

        original.close();
        await().until(() -> n1.notListening.stream().filter(EARLIER.node()::equals).count() >= 2);
        HostIdentity restarted = EARLIER.next(78);
        net.start(restarted, TestNet.FAST).awaitEvent("connected n1");
        assertThat(recorded).containsOnly(restarted);
        assertThat(copy.counters().connectionsRefused()).isEqualTo(1);
    }

    @Test
    void restartIsAcceptedDespiteHalfOpenConnectionsAndLateResponses() throws IOException {
        TestHost n1 = startWithoutKeepalive(Duration.ofSeconds(5));
        try (RawPeer dialled = answer(n1);
                RawPeer accepted = RawPeer.greet(n1, EARLIER)) {
            n1.send("n2", Samples.append("n1", 1, Payload.of("x".repeat(5000))));
            readUntil(dialled, Frame.Signal.PROBE);
            try (RawPeer restarted = helloOfLater(n1)) {
                readUntil(dialled, Frame.Signal.PING);
                dialled.send(
                        HandshakeFrames.encode(Frame.Signal.PROBE_ACK),
                        HandshakeFrames.encode(Frame.Signal.PONG));
                assertThat(restarted.read()).isInstanceOf(Frame.HelloAck.class);
            }
            assertThat(accepted.closedByOther()).isTrue();
            assertThat(n1.refusals).isEmpty();
        }
    }

    @Test
    void restartDoesNotWaitOnceTheOldConnectionIsReset() throws IOException {
        TestHost n1 = startWithoutKeepalive(Duration.ofMinutes(1));
        RawPeer accepted = RawPeer.greet(n1, EARLIER);
        try (RawPeer restarted = helloOfLater(n1)) {
            readUntil(accepted, Frame.Signal.PONG);
            accepted.close();
            assertThat(restarted.read()).isInstanceOf(Frame.HelloAck.class);
        }
    }

    @Test
    void hostThatSendsButCannotBeProbedStaysAndNeitherHalts() throws IOException {
        TestHost n1 = net.start("n1");
        try (RawPeer original = RawPeer.greet(n1, EARLIER);
                RawPeer copy = helloOfLater(n1)) {
            assertThat(LATER.isRejectedBy(pingUntilRefused(original, copy))).isFalse();
        }
    }

    @Test
    void hostThatCannotBeProbedIsNotDisplacedBetweenItsPings() throws IOException {
        TestHost n1 = startWithoutKeepalive(Duration.ofSeconds(10));
        HostIdentity n3 = Samples.identity("n3", 1);
        try (RawPeer other = RawPeer.greet(n1, n3);
                RawPeer otherCopy = RawPeer.dial(n1.address());
                RawPeer original = RawPeer.greet(n1, EARLIER);
                RawPeer copy = helloOfLater(n1)) {
            readUntil(original, Frame.Signal.PONG);
            // The original stays silent for as long as a whole check of another node takes.
            otherCopy.send(HandshakeFrames.magic(), RawPeer.hello(n3.next(77), "n1"));
            pingUntilRefused(other, otherCopy);
            pingUntilRefused(original, copy);
        }
    }

    private static Fault pingUntilRefused(RawPeer original, RawPeer copy) throws IOException {
        await().until(
                        () -> {
                            original.send(HandshakeFrames.encode(Frame.Signal.PING));
                            return copy.hasAnswer();
                        });
        Frame response = copy.read();
        assertThat(response).isInstanceOf(Frame.Refusal.class);
        Fault refusal = ((Frame.Refusal) response).fault();
        assertThat(refusal.message()).contains("is still sending");
        return refusal;
    }

    private TestHost startWithoutKeepalive(Duration handshakeTimeout) throws IOException {
        return net.start(
                Samples.identity("n1", 1),
                TestNet.FAST
                        .with()
                        .handshakeTimeout(handshakeTimeout)
                        .keepaliveInterval(Duration.ofHours(1))
                        .keepaliveTimeout(Duration.ofHours(2))
                        .build());
    }

    private RawPeer answer(TestHost host) throws IOException {
        try (ServerSocket server = RawPeer.listen()) {
            net.name("n2", (InetSocketAddress) server.getLocalSocketAddress());
            RawPeer peer = RawPeer.accept(server);
            long challenge = ((Frame.Hello) peer.read()).challenge();
            peer.acknowledge(EARLIER, challenge, RawPeer.RELEASE);
            host.awaitEvent("connected n2");
            return peer;
        }
    }

    private static RawPeer helloOfLater(TestHost host) throws IOException {
        RawPeer peer = RawPeer.dial(host.address());
        peer.send(HandshakeFrames.magic(), RawPeer.hello(LATER, "n1"));
        return peer;
    }

    private static void readUntil(RawPeer peer, Frame.Signal wanted) throws IOException {
        for (Frame frame = peer.read(); frame != wanted; frame = peer.read()) {
            assertThat(frame).isNotNull();
        }
    }
}
