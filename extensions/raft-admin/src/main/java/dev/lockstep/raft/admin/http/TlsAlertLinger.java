package dev.lockstep.raft.admin.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;

/**
 * Delays the close after a failed TLS handshake, so that the client reads the alert. With TLS 1.3,
 * a client sends its request before it learns that its certificate was refused, and an immediate
 * close would give it only a broken pipe. Belongs between the socket and the TLS handler.
 */
@SuppressWarnings("FutureReturnValueIgnored") // nothing remains to be done if a close fails
final class TlsAlertLinger extends ChannelDuplexHandler {
    private static final long LINGER_MILLIS = 2_000;

    private final Future<?> handshake;
    private boolean lingering;
    private boolean inputEnded;

    TlsAlertLinger(Future<?> handshake) {
        this.handshake = handshake;
    }

    /** Closes the connection now if its close is being delayed. */
    static void cutShort(Channel channel) {
        ChannelHandlerContext context = channel.pipeline().context(TlsAlertLinger.class);
        if (context != null && ((TlsAlertLinger) context.handler()).lingering) {
            context.close();
        }
    }

    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
        if (inputEnded || !(handshake.cause() instanceof SSLHandshakeException)) {
            context.close(promise);
            return;
        }
        Future<?> closed = context.channel().closeFuture();
        closed.addListener(done -> promise.trySuccess());
        if (!lingering) {
            lingering = true;
            Future<?> limit =
                    context.executor()
                            .schedule(() -> context.close(), LINGER_MILLIS, TimeUnit.MILLISECONDS);
            closed.addListener(done -> limit.cancel(false));
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        if (lingering) {
            ReferenceCountUtil.release(bytes);
        } else {
            context.fireChannelRead(bytes);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded = true;
            cutShort(context.channel());
        }
        context.fireUserEventTriggered(event);
    }
}
