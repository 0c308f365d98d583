package dev.lockstep.raft.client;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Lets a client port accept both TLS and plaintext. It keeps the connection from the next handler,
 * which speaks first, until the protocol is known.
 */
final class ProtocolDetector extends ChannelInboundHandlerAdapter {
    private static final int TLS_HANDSHAKE = 22;

    /**
     * A plaintext client before 0.9 sends nothing, and waits 5 s to be greeted. A TLS client that
     * is later than this redials, but one before 0.9 fails its calls.
     */
    private static final long WAIT_MILLIS = 2000;

    private final Supplier<SslHandler> tls;
    private boolean isDecided;

    ProtocolDetector(Supplier<SslHandler> tls) {
        this.tls = tls;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        var unused =
                context.executor()
                        .schedule(() -> decide(context, false), WAIT_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        if (in.isReadable()) {
            decide(context, in.getByte(in.readerIndex()) == TLS_HANDSHAKE);
        }
        context.fireChannelRead(in);
    }

    private void decide(ChannelHandlerContext context, boolean isTls) {
        if (!isDecided && context.channel().isActive()) {
            isDecided = true;
            if (isTls) {
                context.pipeline().addAfter(context.name(), null, tls.get());
            }
            context.fireChannelActive();
        }
    }
}
