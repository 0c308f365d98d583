package dev.lockstep.examples.kv.server;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.TimeUnit;

/**
 * Ends a connection without losing replies. Closing a socket that has unread input, or receives
 * more, resets the connection and discards the replies that are still on their way. This handler
 * therefore ends only the output, and discards input until the client closes or falls silent.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the server finally closes every connection
final class LingeringClose extends IdleStateHandler {
    private static final long SILENCE_MILLIS = 1000;

    private boolean outputEnded;

    private LingeringClose() {
        super(SILENCE_MILLIS, 0, 0, TimeUnit.MILLISECONDS);
    }

    /** Closes a channel after everything that has been written to it. Runs on its event loop. */
    static void start(Channel channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls != null && !tls.handshakeFuture().isSuccess()) {
            channel.close();
            return;
        }
        LingeringClose handler = new LingeringClose();
        channel.pipeline().addFirst(handler);
        channel.config().setAutoRead(true);
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER)
                .addListener(
                        written -> {
                            if (tls == null) {
                                handler.endOutput(channel);
                            } else {
                                tls.closeOutbound().addListener(sent -> handler.endOutput(channel));
                            }
                        });
    }

    private void endOutput(Channel channel) {
        outputEnded = true;
        resetReadTimeout();
        DuplexChannel socket = (DuplexChannel) channel;
        if (socket.isInputShutdown()) {
            socket.close();
        } else {
            socket.shutdownOutput();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (outputEnded && event instanceof ChannelInputShutdownEvent) {
            context.close();
        } else {
            context.fireUserEventTriggered(event);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        ReferenceCountUtil.release(bytes);
        resetReadTimeout();
    }

    @Override
    protected void channelIdle(ChannelHandlerContext context, IdleStateEvent event) {
        if (outputEnded) {
            context.close();
        }
    }
}
