package dev.lockstep.examples.kv.server;

import dev.lockstep.examples.kv.command.ClientSession;
import dev.lockstep.examples.kv.command.ClientSettings;
import dev.lockstep.examples.kv.command.CommandTable;
import dev.lockstep.examples.kv.command.ServerContext;
import dev.lockstep.examples.kv.protocol.ReplyMemory;
import dev.lockstep.examples.kv.protocol.RequestDecoder;
import dev.lockstep.examples.kv.protocol.RequestMemory;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.FileDescriptors;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.transport.netty.ServerTls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves Redis clients from one replica of a group whose state machine is a {@link KvStore}. */
public final class KvServer implements AutoCloseable {
    /**
     * The largest command that the server proposes. The group's payload limit must be at least this
     * size.
     */
    public static final int MAX_COMMAND_BYTES = 2 * 1024 * 1024;

    /** Leaves a margin for the command's encoding overhead. */
    private static final int MAX_REQUEST_BYTES = MAX_COMMAND_BYTES - 64 * 1024;

    static final int MAX_CLIENTS = 10_000;

    private static final Logger log = LoggerFactory.getLogger(KvServer.class);

    private static final int MAX_THREADS = 4;

    /**
     * The idle time before TCP keepalive probes, as in Redis. Without them, dead clients would
     * count against the client limit forever.
     */
    private static final int KEEPALIVE_SECONDS = 300;

    private static final int MIB = 1024 * 1024;

    /**
     * A client that stops reading or leaves a request incomplete is disconnected after one to two
     * of these periods.
     */
    private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(30);

    private final EventLoopGroup loops;
    private final ChannelGroup channels;
    private final Channel listening;

    private KvServer(
            EventLoopGroup loops,
            ServerContext serverContext,
            InetSocketAddress address,
            Duration timeout)
            throws IOException {
        this.loops = loops;
        this.channels = new DefaultChannelGroup("redis clients", loops.next());
        ServerBootstrap bootstrap =
                new ServerBootstrap()
                        .group(loops)
                        .channel(
                                Epoll.isAvailable()
                                        ? EpollServerSocketChannel.class
                                        : NioServerSocketChannel.class)
                        .option(ChannelOption.SO_REUSEADDR, true)
                        .childOption(ChannelOption.TCP_NODELAY, true)
                        .childOption(ChannelOption.SO_KEEPALIVE, true)
                        .childOption(
                                ChannelOption.WRITE_BUFFER_WATER_MARK,
                                new WriteBufferWaterMark(MIB, 2 * MIB))
                        .childHandler(new Initializer(serverContext, channels, timeout));
        if (Epoll.isAvailable()) {
            bootstrap
                    .childOption(EpollChannelOption.TCP_KEEPIDLE, KEEPALIVE_SECONDS)
                    .childOption(EpollChannelOption.TCP_KEEPINTVL, KEEPALIVE_SECONDS / 3)
                    .childOption(EpollChannelOption.TCP_KEEPCNT, 3);
        }
        ChannelFuture bound = bootstrap.bind(address).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(
                    "cannot listen on "
                            + address.getHostString()
                            + ":"
                            + address.getPort()
                            + " for Redis clients: "
                            + reason(bound.cause()));
        }
        this.listening = bound.channel();
        serverContext.setPort(port());
        serverContext.notificationOption().applyOn(loops.next());
    }

    private static String reason(Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        return message.contains("in use") ? "the port is in use" : message;
    }

    /**
     * Starts the server.
     *
     * @param group an open replica
     * @param store that replica's state machine
     * @param address the listen address; port 0 selects a free port
     * @throws IOException if the address cannot be bound
     */
    public static KvServer start(
            RaftGroup group, KvStore store, Clock clock, InetSocketAddress address)
            throws IOException {
        return start(group, store, clock, address, ClientSettings.DEFAULTS);
    }

    /** Starts the server with a password, TLS or notifications. */
    public static KvServer start(
            RaftGroup group,
            KvStore store,
            Clock clock,
            InetSocketAddress address,
            ClientSettings settings)
            throws IOException {
        return start(
                group,
                store,
                clock,
                address,
                settings,
                new MemoryBudget(MemoryBudget.defaultLimitBytes()));
    }

    /** Starts a server that charges its connections, requests and replies to its host's budget. */
    public static KvServer start(
            RaftGroup group,
            KvStore store,
            Clock clock,
            InetSocketAddress address,
            ClientSettings settings,
            MemoryBudget memory)
            throws IOException {
        return start(
                new ServerContext(
                        group,
                        store,
                        clock,
                        new RequestMemory(memory),
                        new ReplyMemory(memory),
                        settings),
                address,
                CLIENT_TIMEOUT);
    }

    static KvServer start(
            RaftGroup group,
            KvStore store,
            Clock clock,
            InetSocketAddress address,
            Duration timeout,
            RequestMemory requests,
            ReplyMemory replies)
            throws IOException {
        return start(new ServerContext(group, store, clock, requests, replies), address, timeout);
    }

    private static KvServer start(
            ServerContext serverContext, InetSocketAddress address, Duration timeout)
            throws IOException {
        IoHandlerFactory handlers =
                Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        // Replication, the log and the state machine need the other cores.
        int threads = Math.min(MAX_THREADS, (Runtime.getRuntime().availableProcessors() + 1) / 2);
        EventLoopGroup loops =
                new MultiThreadIoEventLoopGroup(
                        threads, new DefaultThreadFactory("redis", true), handlers);
        try {
            return new KvServer(loops, serverContext, address, timeout);
        } catch (IOException | RuntimeException e) {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
            throw e;
        }
    }

    /** Returns the port for Redis clients. */
    public int port() {
        return ((InetSocketAddress) listening.localAddress()).getPort();
    }

    /**
     * Releases the port, answers the requests that have been accepted, and closes all connections.
     * Takes at most about 8 seconds; see {@link StopPhase}. The group stays open.
     */
    @Override
    public synchronized void close() {
        if (loops.isShuttingDown()) {
            return;
        }
        listening.close().awaitUninterruptibly();
        // The last accepted connections join the group in tasks that are already queued.
        loops.forEach(loop -> loop.submit(() -> {}).awaitUninterruptibly());
        for (StopPhase phase : StopPhase.values()) {
            channels.forEach(channel -> channel.pipeline().fireUserEventTriggered(phase));
            channels.newCloseFuture().awaitUninterruptibly(phase.limit.toMillis());
        }
        channels.close().awaitUninterruptibly();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    /** Sets up each new connection. */
    static final class Initializer extends ChannelInitializer<Channel> {
        private final ServerContext serverContext;
        private final ChannelGroup channels;
        private final Duration timeout;
        private final Map<EventLoop, ReplicatedStore> stores = new ConcurrentHashMap<>();
        private final CommandTable table;
        private long nextWarningNanos;

        Initializer(ServerContext serverContext, ChannelGroup channels, Duration timeout) {
            this.serverContext = serverContext;
            this.channels = channels;
            this.timeout = timeout;
            this.table = CommandTable.create();
            this.nextWarningNanos = serverContext.clock().nanoTime();
        }

        @Override
        protected void initChannel(Channel channel) {
            // Register this first, so that a failure below cannot leak a client slot.
            channel.closeFuture()
                    .addListener(
                            closed -> {
                                serverContext.clients().decrementAndGet();
                                serverContext.requests().addConnections(-1);
                            });
            serverContext.requests().addConnections(1);
            int clients = serverContext.clients().incrementAndGet();
            ServerTls tls = serverContext.settings().tls();
            boolean hasDescriptor = FileDescriptors.admitConnection();
            if (!hasDescriptor) {
                warnOfDescriptors();
            }
            if (tls != null && !hasDescriptor) {
                var unused = channel.close(); // an idle client would never finish the handshake
                return;
            }
            if (tls != null) {
                channel.pipeline().addLast(new SslHandler(tls.newEngine()));
            }
            if (!hasDescriptor
                    || clients > Math.min(MAX_CLIENTS, serverContext.requests().maxConnections())) {
                // Netty would log a TLS failure, whose message can quote a password.
                channel.pipeline().addLast(new CloseOnError());
                byte[] error =
                        "-ERR max number of clients reached\r\n"
                                .getBytes(StandardCharsets.US_ASCII);
                channel.writeAndFlush(Unpooled.wrappedBuffer(error))
                        .addListener(ChannelFutureListener.CLOSE);
            } else {
                channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
                ClientSession session =
                        new ClientSession(
                                serverContext.connections().incrementAndGet(),
                                serverContext,
                                channel.eventLoop());
                ReplicatedStore store =
                        stores.computeIfAbsent(
                                channel.eventLoop(),
                                loop -> new ReplicatedStore(serverContext.group(), loop));
                if (!session.authentication().isComplete()) {
                    channel.pipeline()
                            .addLast(new UnauthenticatedLimit(session.authentication(), timeout));
                }
                channel.pipeline()
                        .addLast(
                                new IdleStateHandler(
                                        true, 0, timeout.toMillis(), 0, TimeUnit.MILLISECONDS))
                        .addLast(new RequestDecoder(MAX_REQUEST_BYTES, serverContext.requests()))
                        .addLast(new Connection(table, store, session, MAX_REQUEST_BYTES));
            }
            channels.add(channel);
        }

        private synchronized void warnOfDescriptors() {
            long nowNanos = serverContext.clock().nanoTime();
            if (nowNanos - nextWarningNanos >= 0) {
                nextWarningNanos = nowNanos + TimeUnit.MINUTES.toNanos(1);
                log.warn(
                        "Refusing new Redis clients: the remaining file descriptors are reserved for the storage and peers. Close idle clients, or raise the limit (ulimit -n).");
            }
        }
    }

    private static final class CloseOnError extends ChannelInboundHandlerAdapter {
        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // a failed close needs no handling
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }
    }
}
