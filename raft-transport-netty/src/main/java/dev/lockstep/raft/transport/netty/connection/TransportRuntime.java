package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.address.ExplainingResolver;
import dev.lockstep.raft.transport.netty.address.ListenAddress;
import dev.lockstep.raft.transport.netty.address.NameLookup;
import dev.lockstep.raft.transport.netty.platform.BoundedAllocator;
import dev.lockstep.raft.transport.netty.platform.LoopThread;
import dev.lockstep.raft.transport.netty.platform.NettyEventLoop;
import dev.lockstep.raft.transport.netty.platform.NetworkThreads;
import dev.lockstep.raft.transport.netty.platform.SocketBackend;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import dev.lockstep.raft.transport.netty.tls.PlaintextFinding;
import dev.lockstep.raft.transport.netty.tls.TlsManager;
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
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Owns the resources of a started transport: its threads, listening socket, inbound connections and
 * peer links.
 */
public final class TransportRuntime {
    private static final long SHUTDOWN_MILLIS = 10_000;
    private static final long TLS_QUIET_MILLIS = 100;
    private static final long THREAD_IDLE_SECONDS = 5;

    private final ConnectionContext host;
    private final EventLoopGroup group;
    private final LoopThread thread;
    private final NettyEventLoop coreLoop;
    private final ThreadPoolExecutor lookups;
    private final ThreadPoolExecutor tlsWork;
    private final PeerLinks links;
    private final ChannelGroup accepted;

    /** Whether another thread has scheduled a flush on the event loop. */
    private final AtomicBoolean flushScheduled = new AtomicBoolean();

    private volatile @Nullable Channel listening;

    public TransportRuntime(
            HostIdentity identity,
            Peers peers,
            ConnectionSettings options,
            Transport.Receiver receiver,
            @Nullable TlsManager tls,
            TransportCounters counters,
            NameLookup lookup)
            throws IOException {
        if (!peers.nodes().contains(identity.node())) {
            throw new IllegalArgumentException(
                    "the peer list must include this host, "
                            + identity.node()
                            + ": "
                            + peers.nodes());
        }
        PeerAddress self = resolveOwnAddress(identity.node(), peers, options);
        if (options.bindAddress() == null && self == null) {
            throw new IOException(
                    identity.node()
                            + " has no address to listen on: the peer resolver returned none"
                            + ExplainingResolver.explainAbsence(peers.resolver(), identity.node())
                            + ". Register its address, or set transport.bind-address.");
        }
        if (self != null && !self.node().equals(identity.node())) {
            throw new IllegalArgumentException(
                    "the peer resolver was asked for "
                            + identity.node()
                            + " but returned another node: "
                            + self);
        }
        Bootstrap dialler = dialler(options); // may fail to link, so before anything needs closing
        thread = new LoopThread("lockstep-net-" + identity.node(), receiver::failed);
        group = SocketBackend.newLoop(thread, receiver::failed);
        io.netty.channel.EventLoop loop = group.next();
        coreLoop = new NettyEventLoop(loop, thread);
        Set<NodeId> known = new TreeSet<>(peers.nodes());
        // A single separate thread, so that a flood of handshakes does not delay the event loop.
        tlsWork = threads(1, new LinkedBlockingQueue<>(), "lockstep-tls-" + identity.node());
        host =
                new ConnectionContext(
                        identity, self, known, options, receiver, loop, tls, tlsWork, counters);
        accepted = new DefaultChannelGroup(loop);
        // At most one thread per peer, plus one for TLS reloads, so that a blocked lookup delays
        // neither the event loop nor other peers.
        lookups =
                threads(
                        peers.nodes().size() + PeerLinks.MAX_UNLISTED + 1,
                        new SynchronousQueue<>(),
                        "lockstep-dns-" + identity.node());
        links =
                new PeerLinks(
                        host,
                        peers,
                        dialler.group(group),
                        rejectingOnThreadFailure(lookups),
                        lookup);
        receiver.linkDelays(links::delay);
    }

    /** Returns this host's address, or null if unknown. With a bindAddress the lookup may fail. */
    private static @Nullable PeerAddress resolveOwnAddress(
            NodeId self, Peers peers, ConnectionSettings options) throws IOException {
        try {
            return peers.resolver().resolve(self);
        } catch (IOException e) {
            if (options.bindAddress() == null) {
                throw e;
            }
            TransportLog.LOG.info(
                    "{}: cannot resolve its own advertised address yet; retrying at "
                            + "each dial: {}",
                    self,
                    LogText.reason(e));
            return null;
        }
    }

    /** Makes a transport with TLS accept plaintext too. Call it before {@link #listen}. */
    public void acceptPlaintext(boolean dialsTls) {
        host.acceptsPlaintext = true;
        host.dialsTls = dialsTls;
    }

    /** Binds the listening socket, then dials the listed peers. */
    public void listen(NameLookup lookup) throws IOException {
        InetSocketAddress where = host.options.bindAddress();
        PeerAddress self = host.address;
        if (where == null && self != null) {
            where = ListenAddress.resolve(self, lookup);
        } else if (where != null && where.isUnresolved()) {
            throw new IOException(
                    host.self.node()
                            + " can't listen on transport.bind-address '"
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
                                        host.secureInbound(channel);
                                        channel.pipeline()
                                                .addLast(new InboundConnection(host, links));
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
                            + LogText.reason(bound.cause())
                            + ". "
                            + ListenAddress.remedy(where, host.options.bindAddress() != null),
                    bound.cause());
        }
        listening = bound.channel();
        InetSocketAddress address = boundAddress();
        TransportLog.LOG.info(
                "{}: listening on {} ({}, {})",
                host.self.node(),
                NetUtil.toSocketAddressString(
                        address.getAddress().getHostAddress(), address.getPort()),
                host.tls == null ? "plaintext" : host.acceptsPlaintext ? "TLS or plaintext" : "TLS",
                SocketBackend.name());
        host.loop.execute(
                () -> {
                    if (!host.closed) {
                        host.loopback.listensOn(address);
                        links.dialAll();
                        if (host.tls != null) {
                            scheduleReloads(host.tls);
                        }
                    }
                });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // cancelled when the loop stops
    private void scheduleReloads(TlsManager tls) {
        long everyNanos = tls.reloadInterval().toNanos();
        host.loop.scheduleWithFixedDelay(
                host.guarded(() -> submitReload(tls)),
                everyNanos,
                everyNanos,
                TimeUnit.NANOSECONDS);
    }

    private void submitReload(TlsManager tls) {
        try {
            rejectingOnThreadFailure(lookups).execute(tls::reloadIfChanged);
        } catch (RejectedExecutionException e) {
            TransportLog.LOG.debug(
                    "{}: skipped a TLS reload because no thread is available", host.self.node(), e);
        }
    }

    public EventLoop loop() {
        return coreLoop;
    }

    public boolean send(NodeId to, Envelope envelope) {
        PeerLink link = links.to(to);
        boolean queued;
        try {
            queued = link != null && link.send(envelope);
        } catch (VirtualMachineError | LinkageError e) {
            host.receiver.failed(e); // part of a frame may be queued
            throw e;
        }
        (queued ? host.counters.framesSent : host.counters.sendsRefused).increment();
        return queued;
    }

    public boolean connect(NodeId node) {
        if (host.options.listedPeersOnly()) {
            return false;
        }
        if (links.to(node) == null) {
            host.onLoop(() -> links.dialUnlisted(node));
        }
        return true;
    }

    public void flush() {
        if (coreLoop.inLoop()) {
            links.flush();
        } else if (flushScheduled.compareAndSet(false, true)) {
            coreLoop.execute(
                    host.guarded(
                            () -> {
                                flushScheduled.set(false);
                                links.flush();
                            }));
        }
    }

    /** Returns the IP address of the connection to a peer, if there is one. Thread-safe. */
    public @Nullable InetAddress connectedAddress(NodeId peer) {
        PeerLink link = links.to(peer);
        return link == null ? null : link.connectedAddress();
    }

    /** Thread-safe. */
    public List<HostFinding> findings() {
        List<HostFinding> all = new ArrayList<>(host.loopback.findings(host::hasInboundConnection));
        if (host.tls != null && host.acceptsPlaintext) {
            all.add(PlaintextFinding.of("peer"));
        }
        return all;
    }

    public void close() {
        thread.expectEnd();
        if (coreLoop.inLoop()) {
            closeConnections();
        } else if (!group.isShuttingDown()) {
            links.linger();
            // Wait for this: otherwise the shutdown would close the channels first, and the
            // receiver would be notified of lost connections.
            thread.await(host.loop.submit(this::closeConnections));
        }
        lookups.shutdownNow();
        tlsWork.shutdownNow();
        // Without a quiet period, the loop drops the tasks that release TLS handshake buffers.
        long quietMillis = host.tls == null ? 0 : TLS_QUIET_MILLIS;
        Future<?> ended =
                group.shutdownGracefully(quietMillis, SHUTDOWN_MILLIS, TimeUnit.MILLISECONDS);
        if (!coreLoop.inLoop()) {
            thread.await(ended);
            closeAbandonedSockets();
        }
    }

    /** Frees the port and the inbound connections if an error kept the loop from closing them. */
    private void closeAbandonedSockets() {
        accepted.forEach(TransportRuntime::closeForcibly);
        closeForcibly(listening);
    }

    private static void closeForcibly(@Nullable Channel channel) {
        if (channel != null && channel.isOpen()) {
            channel.unsafe().closeForcibly();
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

    public @Nullable TlsManager tls() {
        return host.tls;
    }

    public InetSocketAddress boundAddress() {
        Channel channel = listening;
        if (channel == null) {
            throw new IllegalStateException(host.self.node() + " is not listening");
        }
        return (InetSocketAddress) channel.localAddress();
    }

    private static Bootstrap dialler(ConnectionSettings options) {
        return SocketBackend.client(OutboundQueue.MAX_PENDING_BYTES)
                .disableResolver() // links resolve names off the event loop
                .option(ChannelOption.ALLOCATOR, BoundedAllocator.SHARED)
                .option(
                        ChannelOption.CONNECT_TIMEOUT_MILLIS,
                        (int) options.connectTimeout().toMillis())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true);
    }

    /** Turns a failure to start a thread into a rejection, which callers retry later. */
    private static Executor rejectingOnThreadFailure(Executor pool) {
        return task -> {
            try {
                pool.execute(task);
            } catch (OutOfMemoryError e) {
                throw new RejectedExecutionException("cannot start a thread: " + e, e);
            }
        };
    }

    /** Creates a pool of daemon threads that exit when idle. */
    private static ThreadPoolExecutor threads(
            int maxThreads, BlockingQueue<Runnable> queue, String name) {
        return new ThreadPoolExecutor(
                0,
                maxThreads,
                THREAD_IDLE_SECONDS,
                TimeUnit.SECONDS,
                queue,
                task -> NetworkThreads.daemon(task, name));
    }
}
