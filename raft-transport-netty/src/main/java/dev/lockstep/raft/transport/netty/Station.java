package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.FastThreadLocalThread;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A started transport: one thread, the listening socket, what was accepted, and a link to each
 * peer.
 */
final class Station {
    private static final long SHUTDOWN_MILLIS = 10_000;
    private static final long TLS_QUIET_MILLIS = 100;
    private static final long THREAD_IDLE_SECONDS = 5;

    private final LocalHost host;
    private final EventLoopGroup group;
    private final LentLoop lent;
    private final ThreadPoolExecutor lookups;
    private final ThreadPoolExecutor tlsWork;
    private final Links links;
    private final ChannelGroup accepted;

    /** Whether the loop was asked to flush, by another thread. */
    private final AtomicBoolean flushes = new AtomicBoolean();

    private volatile @Nullable Channel listening;

    Station(
            HostIdentity identity,
            Peers peers,
            NettyOptions options,
            Transport.Receiver receiver,
            @Nullable Tls tls,
            Tally tally,
            NameLookup lookup)
            throws IOException {
        if (!peers.nodes().contains(identity.node())) {
            throw new IllegalArgumentException(
                    "the peers must name this host, " + identity.node() + ": " + peers.nodes());
        }
        PeerAddress self = ownPlace(identity.node(), peers, options);
        if (options.bindAddress() == null && self == null) {
            throw new IOException(
                    "nobody says where "
                            + identity.node()
                            + " is to listen: neither the resolver of the peers, nor a"
                            + " bindAddress"
                            + SrvResolver.explainAbsence(peers.resolver(), identity.node()));
        }
        if (self != null && !self.node().equals(identity.node())) {
            throw new IllegalArgumentException(
                    "the resolver of the peers was asked for "
                            + identity.node()
                            + " and named another node: "
                            + self);
        }
        Bootstrap dialler = dialler(options); // may fail to link, so before anything needs closing
        ThreadFactory threads =
                task -> new FastThreadLocalThread(task, "lockstep-net-" + identity.node());
        group = SocketBackend.newLoop(threads);
        io.netty.channel.EventLoop loop = group.next();
        lent = new LentLoop(loop);
        Set<NodeId> known = new TreeSet<>(peers.nodes());
        // One thread: of a flood of dials the loop, and so the cluster, notices nothing.
        tlsWork = threads(1, new LinkedBlockingQueue<>(), "lockstep-tls-" + identity.node());
        host = new LocalHost(identity, self, known, options, receiver, loop, tls, tlsWork, tally);
        accepted = new DefaultChannelGroup(loop);
        // One thread per peer at most, and only while it is dialled, and one for files: a dead name
        // server must not hold up the loop, nor one peer's name the other's.
        lookups =
                threads(
                        peers.nodes().size() + Links.MOST_UNLISTED + 1,
                        new SynchronousQueue<>(),
                        "lockstep-dns-" + identity.node());
        links = new Links(host, peers, dialler.group(group), refusing(lookups), lookup);
    }

    /** Null when it isn't known yet, which harms nobody who needn't listen there. */
    private static @Nullable PeerAddress ownPlace(NodeId self, Peers peers, NettyOptions options)
            throws IOException {
        try {
            return peers.resolver().resolve(self);
        } catch (IOException e) {
            if (options.bindAddress() == null) {
                throw e;
            }
            PeerConnection.LOG.info(
                    "{}: can't find out yet where others reach it, and asks again at each dial: {}",
                    self,
                    e.getMessage());
            return null;
        }
    }

    /** Listens, then dials everybody. */
    void listen(NameLookup lookup) throws IOException {
        InetSocketAddress where = host.options.bindAddress();
        PeerAddress self = host.place;
        if (where == null && self != null) {
            where = ListenAddress.resolve(self, lookup);
        } else if (where != null && where.isUnresolved()) {
            throw new IOException(
                    host.self.node()
                            + " can't listen on bindAddress '"
                            + where.getHostString()
                            + "': DNS has not resolved that name. Correct it, or use an IP address.");
        }
        ChannelFuture bound =
                new ServerBootstrap()
                        .group(group)
                        .channel(SocketBackend.serverChannel())
                        .childOption(ChannelOption.ALLOCATOR, BoundedAllocator.SHARED)
                        .option(ChannelOption.SO_REUSEADDR, true)
                        .option(ChannelOption.SO_BACKLOG, 1024)
                        .childOption(ChannelOption.TCP_NODELAY, true)
                        .childOption(ChannelOption.SO_KEEPALIVE, true)
                        .childHandler(
                                new ChannelInitializer<>() {
                                    @Override
                                    protected void initChannel(Channel channel) {
                                        accepted.add(channel);
                                        host.secure(channel, false);
                                        channel.pipeline()
                                                .addLast(new AcceptedConnection(host, links));
                                    }
                                })
                        .bind(where)
                        .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(
                    host.self.node()
                            + " can't listen on "
                            + where
                            + ": "
                            + bound.cause().getMessage()
                            + ". Another process may use the address, or it isn't this machine's.",
                    bound.cause());
        }
        listening = bound.channel();
        InetSocketAddress address = boundAddress();
        PeerConnection.LOG.info(
                "{}: listening on {} ({}, {})",
                host.self.node(),
                NetUtil.toSocketAddressString(
                        address.getAddress().getHostAddress(), address.getPort()),
                host.tls == null ? "plaintext" : "TLS",
                SocketBackend.name());
        host.loop.execute(
                () -> {
                    if (!host.closed) {
                        host.bound = address;
                        links.dialAll();
                        if (host.tls != null) {
                            watch(host.tls);
                        }
                    }
                });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // it ends with the loop
    private void watch(Tls tls) {
        long everyNanos = tls.reloadInterval().toNanos();
        host.loop.scheduleWithFixedDelay(
                () -> look(tls), everyNanos, everyNanos, TimeUnit.NANOSECONDS);
    }

    private void look(Tls tls) {
        try {
            refusing(lookups).execute(tls::look);
        } catch (RejectedExecutionException e) {
            PeerConnection.LOG.debug("{}: no thread looks at files now", host.self.node(), e);
        }
    }

    EventLoop loop() {
        return lent;
    }

    boolean send(NodeId to, Envelope envelope) {
        PeerLink link = links.to(to);
        boolean queued = link != null && link.send(envelope);
        (queued ? host.tally.framesSent : host.tally.sendsRefused).increment();
        return queued;
    }

    void flush() {
        if (lent.inLoop()) {
            links.flush();
        } else if (flushes.compareAndSet(false, true)) {
            lent.execute(
                    () -> {
                        flushes.set(false);
                        links.flush();
                    });
        }
    }

    void close() {
        if (lent.inLoop()) {
            closeConnections();
        } else if (!group.isShuttingDown()) {
            // Waited for, since a group that shuts down closes its channels at once, and the
            // receiver would hear of lost connections.
            host.loop.submit(this::closeConnections).awaitUninterruptibly();
        }
        lookups.shutdownNow();
        tlsWork.shutdownNow();
        // A loop that ends at once drops the tasks that let go of what a TLS handshake holds.
        long quietMillis = host.tls == null ? 0 : TLS_QUIET_MILLIS;
        Future<?> ended =
                group.shutdownGracefully(quietMillis, SHUTDOWN_MILLIS, TimeUnit.MILLISECONDS);
        if (!lent.inLoop()) {
            ended.awaitUninterruptibly();
        }
    }

    private void closeConnections() {
        host.closed = true;
        if (listening != null) {
            PeerConnection.close(listening);
        }
        links.close();
        accepted.forEach(PeerConnection::close);
    }

    @Nullable Tls tls() {
        return host.tls;
    }

    InetSocketAddress boundAddress() {
        Channel channel = listening;
        if (channel == null) {
            throw new IllegalStateException(host.self.node() + " doesn't listen");
        }
        return (InetSocketAddress) channel.localAddress();
    }

    private static Bootstrap dialler(NettyOptions options) {
        return SocketBackend.client()
                .disableResolver() // a link has looked the name up, off the loop
                .option(ChannelOption.ALLOCATOR, BoundedAllocator.SHARED)
                .option(
                        ChannelOption.CONNECT_TIMEOUT_MILLIS,
                        (int) options.connectTimeout().toMillis())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true);
    }

    /** Where no thread can be started that is a refusal: whoever is refused tries again later. */
    private static Executor refusing(Executor pool) {
        return task -> {
            try {
                pool.execute(task);
            } catch (OutOfMemoryError e) {
                throw new RejectedExecutionException("no thread can be started: " + e, e);
            }
        };
    }

    /** Daemons that end when they have been idle. */
    private static ThreadPoolExecutor threads(
            int most, BlockingQueue<Runnable> queue, String name) {
        return new ThreadPoolExecutor(
                0,
                most,
                THREAD_IDLE_SECONDS,
                TimeUnit.SECONDS,
                queue,
                task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    return thread;
                });
    }
}
