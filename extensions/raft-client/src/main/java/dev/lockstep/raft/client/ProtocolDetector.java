package dev.lockstep.raft.client;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.util.function.Supplier;

/**
 * Lets a client port accept both TLS and plaintext. It keeps the connection from the next handler,
 * which speaks first, until the protocol is known.
 */
final class ProtocolDetector extends ChannelInboundHandlerAdapter {
    private static final int TLS_HANDSHAKE = 22;

    private final Supplier<SslHandler> tls;
    private boolean isDecided;

    ProtocolDetector(Supplier<SslHandler> tls) {
        this.tls = tls;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        // The next handler is activated by the first byte, which every client sends unasked.
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        if (!isDecided && in.isReadable() && context.channel().isActive()) {
            isDecided = true;
            if (in.getByte(in.readerIndex()) == TLS_HANDSHAKE) {
                context.pipeline().addAfter(context.name(), null, tls.get());
            }
            context.fireChannelActive();
        }
        context.fireChannelRead(in);
    }
}
