package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import dev.lockstep.raft.transport.netty.platform.ProxyHeader;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import dev.lockstep.raft.transport.netty.tls.TlsManager;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.jspecify.annotations.Nullable;

/**
 * Detects from the first byte of an inbound connection that only one side uses TLS, and responds
 * with a plaintext refusal. A plaintext peer can read it, and a TLS peer sees that this host has no
 * TLS. If both sides agree, the handler removes itself. On a host that accepts both, it first adds
 * TLS if the peer uses it. It also reports the PROXY protocol, and a remote client without TLS.
 */
final class TlsMismatchDetector extends ChannelInboundHandlerAdapter {
    private static final int TLS_HANDSHAKE = 22;
    private static final int PLAINTEXT = HandshakeFrames.magic()[0];

    /** The highest byte of the length of a remote client's first frame. */
    private static final int PLAINTEXT_CLIENT = 0;

    private final ConnectionContext host;
    private boolean refused;

    TlsMismatchDetector(ConnectionContext host) {
        this.host = host;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        boolean isTls = host.tls != null;
        String problem = refused ? null : problemOfNonPeer(in);
        if (refused) {
            in.release();
        } else if (problem != null) {
            refused = true;
            in.release();
            drop(ctx, problem);
        } else if (isTls && host.acceptsPlaintext) {
            if (in.getByte(in.readerIndex()) == TLS_HANDSHAKE) {
                ctx.pipeline().addAfter(ctx.name(), null, host.tlsHandler(ctx.channel(), false));
            }
            ctx.fireChannelRead(in);
            ctx.pipeline().remove(this);
        } else if (in.getByte(in.readerIndex()) == (isTls ? PLAINTEXT : TLS_HANDSHAKE)) {
            refused = true;
            in.release();
            refuse(
                    ctx,
                    isTls ? "in plaintext" : "with TLS",
                    isTls ? "requires TLS" : "does not use TLS");
        } else {
            ctx.fireChannelRead(in);
            ctx.pipeline().remove(this);
        }
    }

    private @Nullable String problemOfNonPeer(ByteBuf first) {
        if (!host.acceptsPlaintext && first.getByte(first.readerIndex()) == PLAINTEXT_CLIENT) {
            return "it connected in plaintext, but this port requires TLS. If it is a remote client,"
                    + " give it the address of the client port";
        }
        return ProxyHeader.problemOf(first);
    }

    private void drop(ChannelHandlerContext ctx, String problem) {
        host.counters.malformed.increment();
        String format = "{}: closed a connection from {} to the peer port: {}";
        String where = PeerConnection.remote(ctx.channel());
        if (host.protocolErrors.tryAcquire()) {
            TransportLog.LOG.warn(format, host.self.node(), where, problem);
        } else {
            TransportLog.LOG.debug(format, host.self.node(), where, problem);
        }
        PeerConnection.abort(ctx);
    }

    private void refuse(ChannelHandlerContext ctx, String how, String instead) {
        String where = PeerConnection.remote(ctx.channel());
        Fault fault =
                TlsManager.fault(
                        "a host at "
                                + where
                                + " connected "
                                + how
                                + " to "
                                + host.self.node()
                                + ", which "
                                + instead
                                + ". Enable TLS on all hosts of a cluster, or on none. To change that in"
                                + " rolling restarts, use tls-migration.");
        host.counters.connectionsRefused.increment();
        ctx.writeAndFlush(Unpooled.wrappedBuffer(HandshakeFrames.encode(new Frame.Refusal(fault))))
                .addListener(written -> PeerConnection.abort(ctx));
        host.refusals.report(null, "from " + where, fault);
    }
}
