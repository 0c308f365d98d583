package dev.lockstep.raft.admin.http;

import dev.lockstep.raft.transport.netty.platform.Dependencies;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.EncoderException;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpMessage;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpRequestEncoder;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.concurrent.Future;
import java.io.IOException;

/**
 * Runs Netty's HTTP codec in memory, so that one that does not link fails the start instead of
 * every request. Version numbers cannot tell: many mixes work, and a repackaged jar has none.
 */
final class CodecCheck {
    private CodecCheck() {}

    /** Runs on the loop, because Netty leaves thread-local values on the threads that use it. */
    static void run(EventLoopGroup loop) throws IOException {
        Future<?> check = loop.submit(CodecCheck::exchange).awaitUninterruptibly();
        if (check.cause() instanceof LinkageError error) {
            throw Dependencies.incompatibleHttpCodec(error);
        }
        var unused = check.syncUninterruptibly();
    }

    private static void exchange() {
        HttpVersion version = HttpVersion.HTTP_1_1;
        pass(
                new DefaultFullHttpRequest(
                        version, HttpMethod.POST, "/", Unpooled.wrappedBuffer(new byte[1])),
                new HttpRequestEncoder(),
                new HttpRequestDecoder());
        pass(
                new DefaultFullHttpResponse(
                        version, HttpResponseStatus.OK, Unpooled.wrappedBuffer(new byte[1])),
                new HttpResponseEncoder(),
                new HttpResponseDecoder());
    }

    private static void pass(
            FullHttpMessage message, ChannelHandler encoder, ChannelHandler decoder) {
        message.headers().set("Host", "localhost");
        HttpUtil.setContentLength(message, message.content().readableBytes());
        EmbeddedChannel channel = new EmbeddedChannel(encoder, decoder);
        channel.config().setAllocator(new UnpooledByteBufAllocator(false));
        try {
            channel.writeOutbound(message);
            for (Object bytes = channel.readOutbound();
                    bytes != null;
                    bytes = channel.readOutbound()) {
                channel.writeInbound(bytes);
            }
        } catch (EncoderException e) {
            if (e.getCause() instanceof LinkageError error) {
                throw error;
            }
            throw e;
        } finally {
            channel.finishAndReleaseAll();
        }
    }
}
