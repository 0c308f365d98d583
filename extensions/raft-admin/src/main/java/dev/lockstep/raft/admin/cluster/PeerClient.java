package dev.lockstep.raft.admin.cluster;

import com.google.gson.Gson;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.transport.netty.platform.Dependencies;
import dev.lockstep.raft.transport.netty.platform.NetworkThreads;
import dev.lockstep.raft.transport.netty.platform.SharedPool;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads JSON from other nodes' endpoints. A peer chooses its own URL, so this client sends no
 * credentials, follows no redirects, and bounds each response in size and time.
 */
public final class PeerClient implements AutoCloseable {
    private static final int MAX_RESPONSE_BYTES = 16 << 20;
    private static final int MAX_LOOKUPS = 64;
    private static final long FALLBACK_DELAY_MILLIS = 250;
    private static final Gson GSON = new Gson();
    private static final Logger LOG = LoggerFactory.getLogger(PeerClient.class);

    private interface Lookup {
        InetAddress find(String host) throws IOException;
    }

    private final Callable<SSLContext> trust;
    private final Executor executor;

    @SuppressWarnings("deprecation") // Netty 4.1 has no replacement
    private final EventLoopGroup loop =
            new io.netty.channel.nio.NioEventLoopGroup(
                    1, NetworkThreads.forLoops("lockstep-admin-peers"));

    /** Name lookups block, and that of a dead peer must not delay the others. */
    private final ExecutorService lookups =
            new ThreadPoolExecutor(
                    0,
                    MAX_LOOKUPS,
                    10,
                    TimeUnit.SECONDS,
                    new SynchronousQueue<>(),
                    NetworkThreads.forPool("lockstep-admin-dns"));

    /**
     * Creates a client.
     *
     * @param trust supplies a context that has no private key
     * @param executor parses responses
     */
    public PeerClient(Callable<SSLContext> trust, Executor executor) {
        this.trust = trust;
        this.executor = executor;
    }

    /** Explains why a request failed. */
    public static String describe(Throwable failure) {
        if (failure instanceof CompletionException && failure.getCause() != null) {
            return describe(failure.getCause());
        }
        return failure instanceof TimeoutException
                ? "its admin endpoint did not respond in time"
                : LogText.reason(failure);
    }

    /**
     * Sends a GET.
     *
     * @param linked the IP address of the Raft connection to the peer, if any. It is tried too if
     *     the endpoint's name fails or is slow, because the JDK caches a name's old address for 30
     *     seconds after the peer has moved. TLS still verifies the name.
     */
    <T> CompletableFuture<T> get(
            String endpoint,
            @Nullable InetAddress linked,
            String target,
            Class<T> type,
            Duration timeout) {
        String url = endpoint.replaceFirst("/$", "") + target;
        CompletableFuture<String> body = new CompletableFuture<>();
        CompletableFuture<InetAddress> resolved = new CompletableFuture<>();
        CompletableFuture<String> byName =
                attempt(
                        url,
                        host -> {
                            InetAddress address = InetAddress.getByName(host);
                            resolved.complete(address);
                            return address;
                        },
                        body);
        CompletableFuture<String> byLink =
                linked == null
                        ? byName
                        : byName.exceptionally(failure -> "")
                                .completeOnTimeout("", FALLBACK_DELAY_MILLIS, TimeUnit.MILLISECONDS)
                                .thenCompose(
                                        ignored ->
                                                body.isDone()
                                                                || linked.equals(
                                                                        resolved.getNow(null))
                                                        ? byName
                                                        : attempt(
                                                                url,
                                                                host -> otherAddress(host, linked),
                                                                body));
        // If both fail, the advertised name's failure is the one that an operator can act on.
        var unused =
                byLink.exceptionallyCompose(failure -> byName)
                        .whenComplete(
                                (json, failure) -> {
                                    if (failure != null) {
                                        body.completeExceptionally(failure);
                                    }
                                });
        return body.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .thenApplyAsync(json -> parse(json, type), executor);
    }

    private static InetAddress otherAddress(String host, InetAddress linked) throws IOException {
        boolean isAddress = NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
        if (isAddress) {
            throw new IOException("an advertised IP address cannot be stale");
        }
        return linked;
    }

    /** Starts a request that completes {@code winner} if it succeeds, and ends when that does. */
    @SuppressWarnings("FutureReturnValueIgnored") // the callbacks cannot fail
    private CompletableFuture<String> attempt(
            String url, Lookup lookup, CompletableFuture<String> winner) {
        CompletableFuture<String> body = new CompletableFuture<>();
        winner.whenComplete((json, failure) -> body.cancel(false));
        try {
            lookups.execute(() -> send(url, lookup, body));
        } catch (RejectedExecutionException e) {
            body.completeExceptionally(new IOException("too many name lookups are pending", e));
        }
        return body.thenApply(
                json -> {
                    winner.complete(json);
                    return json;
                });
    }

    private static <T> T parse(String json, Class<T> type) {
        try {
            return Objects.requireNonNull(GSON.fromJson(json, type));
        } catch (RuntimeException e) {
            throw new CompletionException(
                    new IOException("its admin endpoint sent an invalid response", e));
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // every failure completes the body
    private void send(String url, Lookup lookup, CompletableFuture<String> body) {
        try {
            URI uri = new URI(url);
            boolean secure = "https".equals(uri.getScheme());
            EndpointUrl peer = EndpointUrl.of(uri);
            if (peer == null || !(secure || "http".equals(uri.getScheme()))) {
                throw new IOException("its admin endpoint is not a plain http or https URL");
            }
            int port = peer.port() >= 0 ? peer.port() : secure ? 443 : 80;
            InetAddress address = lookup.find(peer.host());
            SSLEngine engine = secure ? engine(peer.host(), port) : null;
            ChannelFuture connect =
                    new Bootstrap()
                            .group(loop)
                            .channel(NioSocketChannel.class)
                            .option(
                                    ChannelOption.ALLOCATOR,
                                    SharedPool.replaceDefault(ByteBufAllocator.DEFAULT))
                            .handler(
                                    new ChannelInitializer<Channel>() {
                                        @Override
                                        protected void initChannel(Channel channel) {
                                            if (engine != null) {
                                                channel.pipeline().addLast(new SslHandler(engine));
                                            }
                                            channel.pipeline()
                                                    .addLast(
                                                            new HttpClientCodec(),
                                                            new HttpObjectAggregator(
                                                                    MAX_RESPONSE_BYTES),
                                                            new Exchange(uri, body));
                                        }
                                    })
                            .connect(address, port);
            connect.addListener(
                    done -> {
                        if (!done.isSuccess()) {
                            body.completeExceptionally(done.cause());
                        }
                    });
            body.whenComplete((json, failure) -> connect.channel().close());
        } catch (Exception e) {
            body.completeExceptionally(e);
        }
    }

    private SSLEngine engine(String host, int port) throws Exception {
        SSLEngine engine = trust.call().createSSLEngine(host, port);
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        return engine;
    }

    @Override
    public void close() {
        lookups.shutdownNow();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
    }

    private static final class Exchange extends SimpleChannelInboundHandler<FullHttpResponse> {
        private final URI uri;
        private final CompletableFuture<String> body;

        Exchange(URI uri, CompletableFuture<String> body) {
            super(FullHttpResponse.class);
            this.uri = uri;
            this.body = body;
        }

        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the channel
        public void channelActive(ChannelHandlerContext context) {
            FullHttpRequest request =
                    new DefaultFullHttpRequest(
                            HttpVersion.HTTP_1_1,
                            HttpMethod.GET,
                            uri.getRawPath() + "?" + uri.getRawQuery());
            request.headers().set("Host", uri.getRawAuthority()).set("Connection", "close");
            context.writeAndFlush(request);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, FullHttpResponse response) {
            int status = response.status().code();
            if (status == 200) {
                body.complete(response.content().toString(StandardCharsets.UTF_8));
            } else {
                body.completeExceptionally(
                        new IOException(
                                "its admin endpoint responded with status "
                                        + status
                                        + (status == 421
                                                ? "; the URL leads to another node, so correct admin.advertise"
                                                : "")));
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            Dependencies.logIfIncompatible(LOG, cause);
            body.completeExceptionally(cause);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            body.completeExceptionally(new IOException("its admin endpoint closed the connection"));
        }
    }
}
