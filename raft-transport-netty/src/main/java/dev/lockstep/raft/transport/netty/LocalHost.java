package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.Transport;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** What all connections of one host share. Touched on its loop only. */
final class LocalHost {
    final HostIdentity self;

    /** Where this host says that it is reached; null as long as nobody knows. */
    @Nullable PeerAddress place;

    /** Null until this host listens. */
    @Nullable InetSocketAddress bound;

    private boolean warnedOfLoopback;

    final NettyOptions options;
    final Transport.Receiver receiver;
    final EventLoop loop;
    final Handshake handshake;
    final PeerBoots peerBoots;

    /** Null in plaintext. */
    final @Nullable Tls tls;

    final Claims claims = new Claims();
    final RefusalLog refusals;

    /** Of peers, for what they sent. */
    final Seldom cutOffs = new Seldom();

    final Tally tally;
    final FrameDecoder decoder;

    /** Set when the transport closes: nothing is dialled, accepted or told from then on. */
    boolean closed;

    /** Accepted connections that haven't proven who they are, the oldest first. */
    final Map<AcceptedConnection, ChannelHandlerContext> unproven = new LinkedHashMap<>();

    /** Runs what would hold up the loop in a handshake of TLS. */
    private final Executor tlsWork;

    LocalHost(
            HostIdentity self,
            @Nullable PeerAddress place,
            Set<NodeId> nodes,
            NettyOptions options,
            Transport.Receiver receiver,
            EventLoop loop,
            @Nullable Tls tls,
            Executor tlsWork,
            Tally tally) {
        this.self = self;
        this.place = place;
        this.tls = tls;
        this.tlsWork = tlsWork;
        this.options = options;
        this.receiver = receiver;
        this.peerBoots = receiver.peerBoots();
        this.loop = loop;
        this.tally = tally;
        this.handshake = new Handshake(self, nodes, options.listedPeersOnly());
        this.refusals = new RefusalLog(self.node(), receiver);
        this.decoder = new FrameDecoder(new MessageFormats());
    }

    /** Warns, once, if this host listens on loopback while a peer is elsewhere. */
    void warnIfUnreachableFrom(InetSocketAddress peer) {
        String warning =
                bound == null || warnedOfLoopback
                        ? null
                        : ListenAddress.loopbackWarning(bound, peer);
        if (warning != null) {
            warnedOfLoopback = true;
            PeerConnection.LOG.warn("{}: {}", self.node(), warning);
        }
    }

    /** Runs it at once in the loop, else soon; never when the loop has ended. */
    void onLoop(Runnable task) {
        if (loop.inEventLoop()) {
            task.run();
            return;
        }
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            PeerConnection.LOG.trace("{}: closed before it could go on", self.node(), e);
        }
    }

    /** Puts TLS, if this host has it, between the socket and the connection that is added next. */
    void secure(Channel channel, boolean dials) {
        if (!dials) {
            channel.pipeline().addLast(new DialectGuard(this));
        }
        if (tls != null) {
            SslHandler handler = tls.handler(channel, dials, workFor(channel));
            if (channel.alloc() instanceof BoundedAllocator) {
                // By default it keeps the bytes of 16 reads, in a buffer that grows to megabytes.
                handler.setDiscardAfterReads(1);
            }
            channel.pipeline().addLast(handler);
        }
    }

    /**
     * Each connection has one task at a time, and few are unproven at once. But strangers come and
     * go faster than their tasks are done, and peers would wait behind those.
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
