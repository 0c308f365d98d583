package dev.lockstep.raft.transport.netty.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.Samples;
import dev.lockstep.raft.transport.netty.TestHost;
import dev.lockstep.raft.transport.netty.TestNet;
import dev.lockstep.raft.transport.netty.address.NameLookup;
import dev.lockstep.raft.transport.netty.address.PeerAddressCandidates;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelException;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Whom a host that knows n2 dials, without a network. */
class PeerLinksTest {
    private static final PeerAddress N2 = PeerAddress.parse("n2=127.0.0.1:7002");
    private static final PeerAddress N9 = PeerAddress.parse("n9=127.0.0.1:7009");

    /** Of peers, each before a dial; they stay undone. */
    private final List<Runnable> lookups = new ArrayList<>();

    private static PeerLinks links(
            NettyOptions options, EventLoop loop, Bootstrap dialler, Executor lookups) {
        HostIdentity n1 = Samples.identity("n1", 1);
        ConnectionContext host =
                new ConnectionContext(
                        n1,
                        PeerAddress.parse("n1=127.0.0.1:7001"),
                        Set.of(n1.node(), N2.node()),
                        TestNet.settings(options),
                        new TestHost(n1.node(), NettyTransport.plaintext()),
                        loop,
                        null,
                        Runnable::run,
                        new TransportCounters());
        return new PeerLinks(host, Peers.at(List.of(N2)), dialler, lookups, NameLookup.SYSTEM);
    }

    private PeerLinks links(NettyOptions options) {
        return links(options, new EmbeddedChannel().eventLoop(), new Bootstrap(), lookups::add);
    }

    /** Two links would dial for ever, since the peer lets only one connection live. */
    @Test
    void peerThatConnectsBeforeAllAreDialledHasOneLink() {
        PeerLinks links = links(NettyOptions.defaults());
        links.onInboundHandshake(
                N2.node(), N2, new InetSocketAddress(InetAddress.getLoopbackAddress(), 50_000));
        PeerLink link = links.to(N2.node());
        links.dialAll();
        assertThat(links.to(N2.node())).isNotNull().isSameAs(link);
        assertThat(lookups).hasSize(1);
    }

    /** Its name may be one that only it knows, as in a container. */
    @Test
    void unlistedPeerIsAlsoDialledAtItsSourceAddress() throws IOException {
        PeerLinks links = links(NettyOptions.defaults());
        PeerAddress own = PeerAddress.parse("n9=only-there:7009");
        links.onInboundHandshake(
                N9.node(), own, new InetSocketAddress(InetAddress.getLoopbackAddress(), 50_000));
        PeerAddressCandidates candidates = Objects.requireNonNull(links.to(N9.node())).candidates();
        PeerAddressCandidates.Candidate first = candidates.next().address(node -> null);
        candidates.markTried(first);
        assertThat(first.address()).isEqualTo(own);
        assertThat(candidates.next().address(node -> null).address()).isEqualTo(N9);
    }

    @Test
    void listedPeersOnlyIgnoresReportedNodes() {
        PeerLinks open = links(NettyOptions.defaults());
        open.onAddressesReported(List.of(N2, N9));
        assertThat(open.to(N9.node())).isNotNull();
        PeerLinks listed = links(NettyOptions.defaults().with().listedPeersOnly(true).build());
        lookups.clear();
        listed.onAddressesReported(List.of(N2, N9));
        assertThat(listed.to(N9.node())).isNull();
        assertThat(lookups).isEmpty();
    }

    /** As without file handles. */
    private static final Bootstrap NO_SOCKET =
            new Bootstrap()
                    .disableResolver()
                    .channelFactory(
                            () -> {
                                throw new ChannelException("too many open files");
                            });

    /** Netty tells of that on a thread that isn't the host's. */
    @Test
    void dialWithoutASocketIsHandledOnTheEventLoop() throws InterruptedException {
        BlockingQueue<Boolean> scheduledInLoop = new LinkedBlockingQueue<>();
        EventLoop loop =
                new DefaultEventLoop() {
                    @Override
                    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                        scheduledInLoop.add(inEventLoop());
                        return super.schedule(task, delay, unit);
                    }
                };
        PeerLinks links =
                links(NettyOptions.defaults(), loop, NO_SOCKET.clone().group(loop), Runnable::run);
        loop.execute(links::dialAll);
        assertThat(scheduledInLoop.poll(10, TimeUnit.SECONDS)).as("the next dial").isTrue();
        loop.shutdownGracefully(0, 10, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    @Test
    void dialWithoutASocketCanBeCancelled() throws Exception {
        EventLoop loop = new DefaultEventLoop();
        PeerLinks links =
                links(NettyOptions.defaults(), loop, NO_SOCKET.clone().group(loop), Runnable::run);
        CompletableFuture<Void> closed = new CompletableFuture<>();
        loop.execute(
                () -> {
                    links.dialAll(); // which goes on before the next task
                    loop.execute(
                            () -> {
                                links.close();
                                closed.complete(null);
                            });
                });
        closed.get(10, TimeUnit.SECONDS);
        loop.shutdownGracefully(0, 10, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
