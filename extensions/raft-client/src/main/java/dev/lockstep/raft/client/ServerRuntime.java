package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.HeapAllocator;
import dev.lockstep.raft.client.wire.NetworkLoop;
import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.group.SessionRelay;
import dev.lockstep.raft.runtime.request.DirectCalls;
import dev.lockstep.raft.transport.netty.platform.BoundedAllocator;
import dev.lockstep.raft.transport.netty.platform.Dependencies;
import dev.lockstep.raft.transport.netty.platform.LogThrottle;
import dev.lockstep.raft.transport.netty.platform.SocketBackend;
import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts connections, and holds the state that they share. That state is confined to the loop. */
final class ServerRuntime {
    static final Logger LOG = LoggerFactory.getLogger(ClientServer.class);
    private static final long TICK_MILLIS = 250;
    private static final long DRAIN_MILLIS = 5000;
    private static final long DRAIN_POLL_MILLIS = 10;

    /**
     * Whether direct memory is scarce. An epoll socket keeps a slice of it while its client is
     * slow, which thousands of clients multiply, so the server then uses NIO and the heap.
     */
    private static final boolean HEAP_ONLY = BoundedAllocator.SHARED instanceof BoundedAllocator;

    private final RaftHost host;
    private final ServerSecurity security;
    private final ClientQuota.Limits limits;
    private final BooleanSupplier hasSpareDescriptor;
    private final NetworkLoop loop;
    private final OtherHosts otherHosts;
    private final PartialFrames partialFrames;
    private final SubscriptionMemory subscriptionMemory;
    private final Runnable stopReporting;
    private final Set<ServerConnection> connections = new HashSet<>();
    private final Map<String, ClientQuota> quotas = new HashMap<>();
    private final LogThrottle warnings = new LogThrottle();
    private final AtomicBoolean closing = new AtomicBoolean();
    private final CompletableFuture<Boolean> drained = new ManagedFuture<>();
    private volatile @Nullable Channel listener;
    private volatile ClientUsage usage;

    ServerRuntime(
            RaftHost host,
            ServerSecurity security,
            ClientQuota.Limits limits,
            BooleanSupplier hasSpareDescriptor) {
        this.host = host;
        this.security = security;
        this.limits = limits;
        this.hasSpareDescriptor = hasSpareDescriptor;
        otherHosts = new OtherHosts(host);
        partialFrames = new PartialFrames(host.memory());
        loop =
                new NetworkLoop(
                        "lockstep-client-server-" + host.identity().node(),
                        security.tls(),
                        HEAP_ONLY);
        subscriptionMemory = new SubscriptionMemory(host.memory());
        usage = new ClientUsage(List.of(), subscriptionMemory.limitBytes());
        stopReporting = host.reportResources(() -> usage.resources());
    }

    RaftHost host() {
        return host;
    }

    OtherHosts otherHosts() {
        return otherHosts;
    }

    ServerSecurity security() {
        return security;
    }

    ClientQuota.Limits limits() {
        return limits;
    }

    PartialFrames partialFrames() {
        return partialFrames;
    }

    SubscriptionMemory subscriptionMemory() {
        return subscriptionMemory;
    }

    NetworkLoop loop() {
        return loop;
    }

    /** Starts listening, and returns the bound port. */
    int listen(InetSocketAddress address) throws IOException {
        ChannelFuture bound =
                new ServerBootstrap()
                        .group(loop.group())
                        .channel(
                                HEAP_ONLY
                                        ? NioServerSocketChannel.class
                                        : SocketBackend.serverChannel())
                        .option(ChannelOption.SO_REUSEADDR, true)
                        .childOption(
                                ChannelOption.ALLOCATOR,
                                HEAP_ONLY ? HeapAllocator.INSTANCE : BoundedAllocator.SHARED)
                        .childHandler(
                                new ChannelInitializer<Channel>() {
                                    @Override
                                    protected void initChannel(Channel channel) {
                                        accept(channel);
                                    }
                                })
                        .bind(address)
                        .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(
                    "Cannot listen for clients on "
                            + address
                            + ": "
                            + LogText.reason(bound.cause())
                            + ". Choose a free port on an address of this machine",
                    bound.cause());
        }
        loop.every(TICK_MILLIS, this::tick);
        listener = bound.channel();
        return ((InetSocketAddress) bound.channel().localAddress()).getPort();
    }

    private void accept(Channel channel) {
        InetSocketAddress remote = (InetSocketAddress) channel.remoteAddress();
        if (connections.size() >= limits.connections()
                || connections.stream()
                                .filter(each -> each.isHandshakingFrom(remote.getAddress()))
                                .count()
                        >= limits.connectionsPerClient()) {
            warn(
                    "refused client "
                            + remote
                            + ": client-server.max-connections or client-server.max-connections-per-client is reached",
                    null);
            var unused = channel.close();
            return;
        }
        if (!hasSpareDescriptor.getAsBoolean()) {
            warn(
                    "refused client "
                            + remote
                            + ": the remaining file descriptors are reserved for the storage and"
                            + " peers; raise the limit (ulimit -n)",
                    null);
            var unused = channel.close();
            return;
        }
        ClientPortTls tls = security.tls();
        if (tls != null) {
            Supplier<SslHandler> handler =
                    () -> {
                        SslHandler created = tls.handler(channel, loop.tlsWork());
                        created.engine().setNeedClientAuth(security.needsCertificate());
                        return created;
                    };
            channel.pipeline()
                    .addLast(
                            security.acceptsBoth() ? new ProtocolDetector(handler) : handler.get());
        }
        ServerConnection connection = new ServerConnection(this, remote);
        connections.add(connection);
        channel.pipeline().addFirst(new ProxyHeaderCheck(connection::drop)).addLast(connection);
    }

    /** Counts a client's new connection, or throws {@link NotDone}. */
    ClientQuota connect(ClientIdentity client) {
        ClientQuota quota =
                quotas.computeIfAbsent(client.name(), name -> new ClientQuota(name, limits));
        if (!quota.tryConnect()) {
            throw new Overloaded(
                    "client "
                            + client
                            + " has reached client-server.max-connections-per-client; share one"
                            + " RaftClient per process, and raise the limit if more processes than"
                            + " that share one address or certificate",
                    Duration.ofSeconds(1));
        }
        return quota;
    }

    boolean remove(ServerConnection connection) {
        return connections.remove(connection);
    }

    void requireOpen() {
        if (closing.get()) {
            throw closingFailure();
        }
    }

    NotDone closingFailure() {
        return new NotDone(
                NotDone.Reason.CLOSED,
                "the client server of " + host.identity().node() + " is closing");
    }

    /** Logs a message that may quote a client. */
    void warn(String message, @Nullable Throwable cause) {
        if (cause != null && Dependencies.logIfIncompatible(LOG, cause)) {
            return;
        }
        String text = LogText.escape(message);
        Throwable shown = cause == null ? null : LogText.escapeMessages(cause);
        if (warnings.tryAcquire()) {
            LOG.warn("{}: {}", host.identity().node(), text, shown);
        } else {
            LOG.debug("{}: {}", host.identity().node(), text, shown);
        }
    }

    private void tick() {
        otherHosts.tick();
        List.copyOf(connections).forEach(connection -> connection.tick(TICK_MILLIS));
        long now = System.nanoTime();
        quotas.values().forEach(quota -> quota.expireSessions(now));
        quotas.values().forEach(this::forgetEndedSessions);
        quotas.values().removeIf(ClientQuota::isUnused);
        usage =
                new ClientUsage(
                        quotas.values().stream()
                                .map(
                                        quota ->
                                                quota.usage(
                                                        subscriptionMemory.bytesOf(quota.client())))
                                .toList(),
                        subscriptionMemory.limitBytes());
    }

    /** A client often opens a session through its seed, and closes it through the leader. */
    private void forgetEndedSessions(ClientQuota quota) {
        for (Map.Entry<String, List<SessionId>> held : quota.sessionsToVerify().entrySet()) {
            String group = held.getKey();
            RaftGroup open = host.group(group);
            if (open != null) {
                SessionRelay relay = ServedGroup.relayOf(open);
                // After a failure, the client's next request for a session causes another attempt.
                var unused =
                        DirectCalls.start(() -> relay.ended(held.getValue()))
                                .thenAcceptAsync(
                                        ended -> ended.forEach(id -> quota.closeSession(group, id)),
                                        loop);
            }
        }
    }

    /** Drains the connections and stops the threads. Waits for that unless called on the loop. */
    void close() {
        if (!closing.getAndSet(true)) {
            stopReporting.run();
            loop.execute(this::startDrain);
        }
        drained.completeOnTimeout(false, DRAIN_MILLIS, TimeUnit.MILLISECONDS);
        if (loop.inLoop()) {
            var unused = drained.thenRunAsync(this::release, loop);
        } else {
            drained.join();
            release();
        }
    }

    private void startDrain() {
        if (listener != null) {
            var unused = listener.close();
        }
        connections.forEach(ServerConnection::refer);
        drain();
        loop.every(DRAIN_POLL_MILLIS, this::drain);
    }

    private void drain() {
        List.copyOf(connections).forEach(connection -> connection.drain(DRAIN_POLL_MILLIS));
        if (connections.isEmpty()) {
            drained.complete(true);
        }
    }

    private void release() {
        loop.close(() -> List.copyOf(connections).forEach(ServerConnection::close));
    }
}
