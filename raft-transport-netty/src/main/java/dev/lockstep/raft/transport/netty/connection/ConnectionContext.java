package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.address.LoopbackCheck;
import dev.lockstep.raft.transport.netty.codec.FrameDecoder;
import dev.lockstep.raft.transport.netty.flow.ReceiveDelay;
import dev.lockstep.raft.transport.netty.format.MessageFormats;
import dev.lockstep.raft.transport.netty.platform.BoundedAllocator;
import dev.lockstep.raft.transport.netty.platform.LogThrottle;
import dev.lockstep.raft.transport.netty.platform.Nonces;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import dev.lockstep.raft.transport.netty.tls.ServerName;
import dev.lockstep.raft.transport.netty.tls.TlsManager;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslHandler;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** The state that all connections of one host share. Confined to the event loop. */
final class ConnectionContext {
    final HostIdentity self;

    /** The address that this host advertises; null until the resolver supplies it. */
    @Nullable PeerAddress address;

    final LoopbackCheck loopback;

    final ConnectionSettings options;
    final Transport.Receiver receiver;
    final EventLoop loop;
    final HandshakeValidator handshake;
    final PeerBoots peerBoots;
    final MemoryBudget memory;

    /** Null in plaintext. */
    final @Nullable TlsManager tls;

    // A migration to TLS changes these before the first connection.
    volatile boolean acceptsPlaintext;
    volatile boolean dialsTls;

    final Nonces challenges = new Nonces();
    final NodeIdClaims claims = new NodeIdClaims();
    final RefusalReporter refusals;

    /** Throttles warnings about malformed and oversized frames from peers. */
    final LogThrottle protocolErrors = new LogThrottle();

    final TransportCounters counters;
    final FrameDecoder decoder;

    /** Once set, the transport dials, accepts and reports no more connections. */
    boolean closed;

    /**
     * Set when a peer has found this host to be a copy of a running one. It then makes no more
     * connections, or it would take the original's place at the next restart or network fault.
     */
    boolean isCopy;

    /** Inbound connections that are still in their handshake, oldest first. */
    final Map<InboundConnection, ChannelHandlerContext> pendingHandshakes = new LinkedHashMap<>();

    /** The delay of each established inbound connection. Read by any thread. */
    final Map<NodeId, ReceiveDelay> receiveDelays = new ConcurrentHashMap<>();

    /** Runs the CPU-intensive steps of TLS handshakes. */
    private final Executor tlsWork;

    ConnectionContext(
            HostIdentity self,
            @Nullable PeerAddress address,
            Set<NodeId> nodes,
            ConnectionSettings options,
            Transport.Receiver receiver,
            EventLoop loop,
            @Nullable TlsManager tls,
            Executor tlsWork,
            TransportCounters counters) {
        this.self = self;
        this.address = address;
        this.loopback = new LoopbackCheck(self.node(), options.bindAddress() != null);
        this.tls = tls;
        this.acceptsPlaintext = tls == null;
        this.dialsTls = tls != null;
        this.tlsWork = tlsWork;
        this.options = options;
        this.receiver = receiver;
        this.peerBoots = receiver.peerBoots();
        this.memory = receiver.memory();
        this.loop = loop;
        this.counters = counters;
        this.handshake = new HandshakeValidator(self, nodes, options.listedPeersOnly());
        this.refusals = new RefusalReporter(self.node(), receiver);
        this.decoder = new FrameDecoder(new MessageFormats());
    }

    boolean hasInboundConnection(NodeId peer) {
        return receiveDelays.containsKey(peer);
    }

    /**
     * Wraps a task so that a JVM error in it stops the host. Netty would hide the error, and a link
     * that has lost a step would never reconnect.
     */
    Runnable guarded(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (VirtualMachineError | LinkageError e) {
                receiver.failed(e);
            }
        };
    }

    /** Runs the task on the event loop, inline if possible. Drops it if the loop has stopped. */
    void onLoop(Runnable task) {
        if (loop.inEventLoop()) {
            task.run();
            return;
        }
        try {
            loop.execute(guarded(task));
        } catch (RejectedExecutionException e) {
            TransportLog.LOG.trace(
                    "{}: dropped a task because the transport is closed", self.node(), e);
        }
    }

    /** Adds mismatch detection and, if it is certain to be used, TLS to a new pipeline. */
    void secureInbound(Channel channel) {
        channel.pipeline().addLast(new TlsMismatchDetector(this));
        if (!acceptsPlaintext) {
            channel.pipeline().addLast(tlsHandler(channel, false));
        }
    }

    /** Adds TLS to a new pipeline if this host dials with it. */
    void secureOutbound(Channel channel, String peerHost) {
        if (dialsTls) {
            SslHandler handler = tlsHandler(channel, true);
            ServerName.send(handler.engine(), peerHost);
            channel.pipeline().addLast(handler);
        }
    }

    SslHandler tlsHandler(Channel channel, boolean dials) {
        SslHandler handler = Objects.requireNonNull(tls).handler(channel, dials, workFor(channel));
        if (channel.alloc() instanceof BoundedAllocator) {
            // By default it keeps the bytes of 16 reads, in a buffer that grows to megabytes.
            handler.setDiscardAfterReads(1);
        }
        return handler;
    }

    /**
     * Skips the tasks of closed connections. Open connections have a bounded number of tasks, but
     * short-lived ones could build a backlog that delays real peers.
     */
    private Executor workFor(Channel channel) {
        return task ->
                tlsWork.execute(
                        () -> {
                            if (channel.isOpen()) {
                                task.run();
                            }
                        });
    }
}
