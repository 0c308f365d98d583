package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Checks, among other things, that bytes that change between hosts are detected. */
class CorruptLinkTest extends LeakChecked {
    @Test
    void blockThatLostBytesTimesOutAlthoughMoreKeepArriving() throws IOException {
        NettyOptions impatient =
                TestNet.FAST
                        .with()
                        .keepaliveInterval(Duration.ofMillis(100))
                        .keepaliveTimeout(Duration.ofMillis(500))
                        .build();
        try (TestNet net = new TestNet("n1", "n2")) {
            TestHost n2 = net.start(Samples.identity("n2", 1), impatient);
            try (RawPeer n1 = RawPeer.dial(n2.address())) {
                Frame.Hello hello =
                        new Frame.Hello(
                                1,
                                1,
                                Samples.identity("n1", 1),
                                n2.node,
                                42,
                                100,
                                null,
                                RawPeer.RELEASE);
                n1.send(HandshakeFrames.magic(), RawPeer.frame(hello));
                assertThat(n1.read()).isInstanceOf(Frame.HelloAck.class);
                n1.sendUnwrapped(ByteBuffer.allocate(12).putInt(~100_000).putInt(100_000).array());
                await().ignoreExceptionsInstanceOf(IOException.class)
                        .until(
                                () -> {
                                    if (n2.counters().keepaliveTimeouts() > 0) {
                                        return true;
                                    }
                                    n1.sendUnwrapped(new byte[1]);
                                    return false;
                                });
            }
        }
    }

    @Test
    void changedEntryIsDiscardedAndANewConnectionCarriesItsRetry() throws IOException {
        Envelope entry = Samples.append("n1", 1, Payload.wrap(new byte[1 << 20]));
        try (TestNet net = new TestNet("n1", "n2")) {
            TestHost n2 = net.startUnnamed(Samples.identity("n2", 1), TestNet.FAST);
            try (HalfOpenLink link = new HalfOpenLink(n2.address())) {
                net.name("n2", link.address());
                TestHost n1 = net.start("n1");
                n1.awaitEvent("connected n2");

                link.changedOffset = 500_000;
                assertThat(n1.send("n2", entry)).isTrue();
                n1.awaitEvents("connected n2", 2);
                assertThat(n2.received).isEmpty();
                assertThat(n2.counters().malformed()).isOne();

                link.changedOffset = -1;
                assertThat(n1.send("n2", entry)).isTrue();
                n2.awaitReceived(1);
                assertThat(n2.received).containsExactly(entry);
            }
        }
    }
}
