package dev.lockstep.examples.kv.server;

import dev.lockstep.examples.kv.command.Authentication;
import dev.lockstep.examples.kv.protocol.ClientRequest;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.time.Duration;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Limits the bytes and the time that a client may use before it first authenticates. */
final class UnauthenticatedLimit extends ChannelInboundHandlerAdapter {
    static final int MAX_BYTES = 16 * 1024;

    private final Authentication authentication;
    private final Duration timeout;
    private int remainingBytes = MAX_BYTES;
    private @Nullable ScheduledFuture<?> deadline;

    UnauthenticatedLimit(Authentication authentication, Duration timeout) {
        this.authentication = authentication;
        this.timeout = timeout;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        Runnable close =
                () ->
                        context.channel()
                                .close()
                                .addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
        deadline = context.executor().schedule(close, timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        try {
            int allowed = Math.min(remainingBytes, bytes.readableBytes());
            remainingBytes -= allowed;
            // Run these commands now: a client may pipeline a large request after its AUTH.
            context.fireChannelRead(bytes.readRetainedSlice(allowed)).fireChannelReadComplete();
            if (authentication.isComplete()) {
                context.fireChannelRead(bytes.retain());
                context.pipeline().remove(this);
            } else if (bytes.isReadable()) {
                context.fireChannelRead(
                        new ClientRequest.ProtocolError(
                                "NOAUTH Authentication required within the first "
                                        + MAX_BYTES
                                        + " bytes."));
            }
        } finally {
            bytes.release();
        }
    }
}
