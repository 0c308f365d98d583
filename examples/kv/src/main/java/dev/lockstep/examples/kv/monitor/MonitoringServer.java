package dev.lockstep.examples.kv.monitor;

import dev.lockstep.raft.node.HostHealth;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code /live}, {@code /ready} and {@code /metrics} over HTTP.
 *
 * <p>Each connection gets one request and a fixed lifetime, however slowly it sends or reads. At
 * the connection limit the oldest connection is closed to admit the new one: an orchestrator would
 * treat a rejected probe as a dead node, and a normal request finishes long before it becomes the
 * oldest.
 */
public final class MonitoringServer implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(MonitoringServer.class);

    static final int MAX_CONNECTIONS = 64;
    private static final int MAX_LINE_BYTES = 1024;
    private static final int MAX_HEADER_BYTES = 8 * 1024;
    private static final Duration LIFETIME = Duration.ofSeconds(10);

    private final EventLoopGroup loops;
    private final Channel listening;
    private final ChannelGroup channels;

    /** The data sources of the endpoints. */
    public record Endpoints(Supplier<HostHealth> health, Supplier<String> metrics) {}

    private MonitoringServer(
            EventLoopGroup loops, InetSocketAddress address, Endpoints endpoints, Duration lifetime)
            throws IOException {
        this.loops = loops;
        this.channels = new DefaultChannelGroup("http clients", loops.next());
        ChannelFuture bound =
                new ServerBootstrap()
                        .group(loops)
                        .channel(NioServerSocketChannel.class)
                        .option(ChannelOption.SO_REUSEADDR, true)
                        .childHandler(new Initializer(endpoints, lifetime))
                        .bind(address)
                        .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(
                    "cannot listen on "
                            + address.getHostString()
                            + ":"
                            + address.getPort()
                            + " for HTTP: "
                            + bound.cause().getMessage());
        }
        listening = bound.channel();
    }

    /**
     * Starts the server.
     *
     * @param address the listen address; port 0 selects a free port
     * @throws IOException if the address cannot be bound
     */
    public static MonitoringServer start(InetSocketAddress address, Endpoints endpoints)
            throws IOException {
        return start(address, endpoints, LIFETIME);
    }

    /**
     * @param lifetime the time after which each connection is closed
     */
    static MonitoringServer start(InetSocketAddress address, Endpoints endpoints, Duration lifetime)
            throws IOException {
        EventLoopGroup loops =
                new MultiThreadIoEventLoopGroup(
                        1, new DefaultThreadFactory("http", true), NioIoHandler.newFactory());
        try {
            return new MonitoringServer(loops, address, endpoints, lifetime);
        } catch (IOException | RuntimeException e) {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
            throw e;
        }
    }

    public int port() {
        return ((InetSocketAddress) listening.localAddress()).getPort();
    }

    @Override
    public void close() {
        listening.close().awaitUninterruptibly();
        channels.close().awaitUninterruptibly();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    private static void disconnect(Channel channel) {
        ChannelFuture unusedClosed = channel.close();
    }

    private final class Initializer extends ChannelInitializer<Channel> {
        private final Endpoints endpoints;
        private final Duration lifetime;

        /** Oldest first. Confined to the server's single event loop. */
        private final ArrayDeque<Channel> open = new ArrayDeque<>();

        Initializer(Endpoints endpoints, Duration lifetime) {
            this.endpoints = endpoints;
            this.lifetime = lifetime;
        }

        @Override
        protected void initChannel(Channel channel) {
            if (open.size() == MAX_CONNECTIONS) {
                disconnect(open.remove());
            }
            open.add(channel);
            channels.add(channel);
            var end =
                    channel.eventLoop()
                            .schedule(
                                    () -> disconnect(channel),
                                    lifetime.toMillis(),
                                    TimeUnit.MILLISECONDS);
            channel.closeFuture()
                    .addListener(
                            closed -> {
                                end.cancel(false);
                                open.remove(channel);
                            });
            channel.pipeline()
                    .addLast(
                            new HttpServerCodec(
                                    new HttpDecoderConfig()
                                            .setMaxInitialLineLength(MAX_LINE_BYTES)
                                            .setMaxHeaderSize(MAX_HEADER_BYTES)))
                    .addLast(new RequestHandler(endpoints));
        }
    }

    /** Responds as soon as the first request's headers arrive, and ignores all later input. */
    private static final class RequestHandler extends SimpleChannelInboundHandler<HttpObject> {
        private final Endpoints endpoints;
        private boolean answered;

        RequestHandler(Endpoints endpoints) {
            this.endpoints = endpoints;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
            if (!answered && part instanceof HttpRequest request) {
                answered = true;
                FullHttpResponse response = respond(request);
                response.headers()
                        .set(HttpHeaderNames.CONTENT_TYPE, "text/plain; charset=utf-8")
                        .set(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes())
                        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE)
                        .set(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_STORE);
                if (request.method().equals(HttpMethod.HEAD)) {
                    response.content().clear();
                }
                context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            disconnect(context.channel()); // the client disconnected
        }

        private FullHttpResponse respond(HttpRequest request) {
            try {
                return route(request);
            } catch (RuntimeException | Error e) {
                log.error("HTTP request for {} failed", request.uri(), e);
                return text(
                        HttpResponseStatus.INTERNAL_SERVER_ERROR,
                        "internal error; see the server log\n");
            }
        }

        private FullHttpResponse route(HttpRequest request) {
            if (request.decoderResult().isFailure()) {
                return text(HttpResponseStatus.BAD_REQUEST, "malformed HTTP request\n");
            }
            if (!request.method().equals(HttpMethod.GET)
                    && !request.method().equals(HttpMethod.HEAD)) {
                return text(HttpResponseStatus.METHOD_NOT_ALLOWED, "GET and HEAD only\n");
            }
            int query = request.uri().indexOf('?');
            String path = query < 0 ? request.uri() : request.uri().substring(0, query);
            return switch (path) {
                case "/live" -> healthResponse("live", endpoints.health().get().notLive());
                case "/ready" -> healthResponse("ready", endpoints.health().get().notReady());
                case "/metrics" -> text(HttpResponseStatus.OK, endpoints.metrics().get());
                default ->
                        text(
                                HttpResponseStatus.NOT_FOUND,
                                "not found; use /live, /ready or /metrics\n");
            };
        }

        private static FullHttpResponse healthResponse(String what, List<String> reasons) {
            return reasons.isEmpty()
                    ? text(HttpResponseStatus.OK, what + "\n")
                    : text(
                            HttpResponseStatus.SERVICE_UNAVAILABLE,
                            "not " + what + "\n" + String.join("\n", reasons) + "\n");
        }

        private static FullHttpResponse text(HttpResponseStatus status, String body) {
            return new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1,
                    status,
                    Unpooled.copiedBuffer(body, StandardCharsets.UTF_8));
        }
    }
}
