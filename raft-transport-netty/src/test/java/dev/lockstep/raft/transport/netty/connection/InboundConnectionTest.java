package dev.lockstep.raft.transport.netty.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.transport.netty.Blocks;
import dev.lockstep.raft.transport.netty.LeakChecked;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.RawPeer;
import dev.lockstep.raft.transport.netty.Samples;
import dev.lockstep.raft.transport.netty.TestHost;
import dev.lockstep.raft.transport.netty.TestNet;
import dev.lockstep.raft.transport.netty.address.NameLookup;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class InboundConnectionTest extends LeakChecked {
    /** Closing a channel of Netty's for tests forgets its timers, so the host has another one's. */
    private final EmbeddedChannel clock = new EmbeddedChannel();

    private final HostIdentity n1 = Samples.identity("n1", 1);
    private final HostIdentity n2 = Samples.identity("n2", 1);
    private final NettyOptions options = NettyOptions.defaults();
    private final ConnectionContext host =
            new ConnectionContext(
                    n1,
                    null,
                    Set.of(n1.node(), n2.node()),
                    TestNet.settings(options),
                    new TestHost(n1.node(), NettyTransport.plaintext()),
                    clock.eventLoop(),
                    null,
                    Runnable::run,
                    new TransportCounters());
    private final Blocks blocks = new Blocks();
    private final PeerLinks links =
            new PeerLinks(
                    host, Peers.at(List.of()), new Bootstrap(), Runnable::run, NameLookup.SYSTEM);

    @Test
    void closedConnectionIsNotRetainedByItsIdleTimer() throws Exception {
        EmbeddedChannel accepted = new EmbeddedChannel(new InboundConnection(host, links));
        int day = (int) TimeUnit.DAYS.toMillis(1);
        accepted.writeInbound(
                Unpooled.wrappedBuffer(
                        HandshakeFrames.magic(),
                        RawPeer.frame(
                                new Frame.Hello(
                                        1, 1, n2, n1.node(), 42, day, null, RawPeer.RELEASE))));
        clock.advanceTimeBy(options.handshakeTimeout().toNanos(), TimeUnit.NANOSECONDS);
        assertThat(clock.runScheduledPendingTasks()).as("nanos to its next look").isPositive();
        accepted.finishAndReleaseAll();
        assertThat(clock.runScheduledPendingTasks()).as("none").isEqualTo(-1);
        clock.finishAndReleaseAll();
    }

    private EmbeddedChannel established() {
        EmbeddedChannel accepted = new EmbeddedChannel(new InboundConnection(host, links));
        accepted.writeInbound(
                Unpooled.wrappedBuffer(
                        HandshakeFrames.magic(),
                        RawPeer.frame(
                                new Frame.Hello(
                                        1, 1, n2, n1.node(), 42, 1000, null, RawPeer.RELEASE))));
        accepted.freezeTime();
        return accepted;
    }

    @Test
    void partialFrameIsChargedUntilItsConnectionCloses() {
        EmbeddedChannel accepted = established();
        accepted.writeInbound(
                Unpooled.wrappedBuffer(
                        blocks.wrap(ByteBuffer.allocate(8).putInt(1 << 20).array())));
        assertThat(host.memory.usedBytes()).isEqualTo(1 << 20);
        accepted.finishAndReleaseAll();
        assertThat(host.memory.usedBytes()).isZero();
        clock.finishAndReleaseAll();
    }

    @Test
    void backlogPausesReadingButAStalledLoopDoesSoOnlyOnce() {
        TestHost receiver = (TestHost) host.receiver;
        EmbeddedChannel accepted = established();
        receiver.backlogged = true;
        assertThat(millisPausedByARead(accepted)).isEqualTo(ReadThrottle.MAX_CHECKS);
        assertThat(millisPausedByARead(accepted)).isZero();
        receiver.backlogged = false;
        assertThat(millisPausedByARead(accepted)).isZero();
        receiver.backlogged = true;
        assertThat(millisPausedByARead(accepted)).isPositive();
        accepted.finishAndReleaseAll();
        clock.finishAndReleaseAll();
    }

    private int millisPausedByARead(EmbeddedChannel accepted) {
        accepted.writeInbound(
                Unpooled.wrappedBuffer(blocks.wrap(HandshakeFrames.encode(Frame.Signal.PING))));
        int millis = 0;
        for (; !accepted.config().isAutoRead() && millis < 1000; millis++) {
            accepted.advanceTimeBy(1, TimeUnit.MILLISECONDS);
            accepted.runScheduledPendingTasks();
        }
        return millis;
    }

    /** A connection that comes from somewhere. */
    private static final class From extends EmbeddedChannel {
        private final InetSocketAddress address;

        From(String address, ChannelHandler handler) throws Exception {
            super(DefaultChannelId.newInstance(), false, false, handler);
            this.address = new InetSocketAddress(address, 50_000);
            register();
        }

        @Override
        protected SocketAddress remoteAddress0() {
            return address;
        }
    }

    /** With TLS each waits for its turn, which who is closed as the oldest would never get. */
    @Test
    void aFloodFromOneAddressClosesItsOwnConnections() throws Exception {
        List<From> peers = new ArrayList<>();
        List<From> flood = new ArrayList<>();
        for (int i = 1; i <= 3; i++) {
            peers.add(new From("10.0.0." + i, new InboundConnection(host, links)));
        }
        while (flood.size() < 1000) {
            flood.add(new From("10.0.0.9", new InboundConnection(host, links)));
        }
        assertThat(peers).allMatch(EmbeddedChannel::isOpen);
        assertThat(flood.subList(0, 1000 - 253)).noneMatch(EmbeddedChannel::isOpen);
        assertThat(flood.subList(1000 - 253, 1000)).allMatch(EmbeddedChannel::isOpen);
        peers.forEach(EmbeddedChannel::finishAndReleaseAll);
        flood.forEach(EmbeddedChannel::finishAndReleaseAll);
        clock.finishAndReleaseAll();
    }
}
