package dev.lockstep.raft.transport.netty.tls;

import dev.lockstep.raft.transport.netty.platform.Dependencies;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;

/**
 * A TLS handler whose connection can close while a handshake step runs on another thread. Netty
 * would log a warning for each such connection, which anyone who reaches the port can cause.
 */
final class QuietSslHandler extends SslHandler {
    QuietSslHandler(SSLEngine engine, Executor work) {
        super(engine, work);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) throws Exception {
        super.handlerAdded(context);
        context.channel()
                .closeFuture()
                .addListener(
                        closed -> {
                            if (!handshakeFuture().isSuccess()) {
                                context.pipeline().addLast(new LateFailures(true));
                            }
                        });
    }

    /** A {@code close_notify} would wait for the running step, until its write times out. */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the result is the given promise
    public void close(ChannelHandlerContext context, ChannelPromise promise) throws Exception {
        if (handshakeFuture().isDone()) {
            super.close(context, promise);
        } else {
            context.close(promise);
        }
    }

    /**
     * Drops the failure of a step that ends after the close. Netty has then removed the handlers,
     * last one first, and the failure would reach the end of the pipeline. A handler that is added
     * during that removal stays.
     */
    private static final class LateFailures extends ChannelInboundHandlerAdapter {
        private final boolean replacesItself;

        LateFailures(boolean replacesItself) {
            this.replacesItself = replacesItself;
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext context) {
            if (replacesItself) {
                context.pipeline().addLast(new LateFailures(false));
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            Dependencies.logIfIncompatible(TransportLog.LOG, cause);
            TransportLog.LOG.debug(
                    "The TLS handshake of a closed connection failed with {}",
                    cause.getClass().getName());
        }
    }
}
