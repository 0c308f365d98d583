package dev.lockstep.raft.config;

import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@code transport.*} and {@code tls.*} settings.
 *
 * @param tls null for plaintext
 */
record TransportConfig(NettyOptions options, @Nullable TlsOptions tls) {
    private static final String PLAINTEXT = "transport.plaintext";

    static TransportConfig read(Settings settings, List<PeerAddress> peers) {
        NettyOptions defaults = NettyOptions.defaults();
        Duration min =
                settings.get("transport.min-backoff", Values::duration, defaults.minBackoff());
        Duration max =
                settings.get("transport.max-backoff", Values::duration, defaults.maxBackoff());
        NettyOptions.Builder builder =
                settings.apply(Keys.TRANSPORT, defaults.with().backoff(min, max));
        NettyOptions options = settings.validate(builder::build);

        boolean plaintext = settings.get(PLAINTEXT, Values::bool, false);
        String tlsKey =
                settings.byKey().keySet().stream()
                        .filter(key -> key.startsWith("tls."))
                        .findFirst()
                        .orElse(null);
        if (tlsKey == null) {
            if (!plaintext) {
                requireLoopback(peers, options.bindAddress());
            }
            return new TransportConfig(options, null);
        }
        if (plaintext) {
            throw conflict(settings, PLAINTEXT, tlsKey);
        }
        return new TransportConfig(options, settings.apply(Keys.TLS, credentials(settings)));
    }

    NettyTransport create() {
        return tls == null ? NettyTransport.plaintext(options) : NettyTransport.tls(tls, options);
    }

    private static TlsOptions credentials(Settings settings) {
        if (!Stream.of("tls.certificate", "tls.key", "tls.trusted").allMatch(settings::has)) {
            throw new IllegalArgumentException(
                    "tls.certificate, tls.key and tls.trusted belong together; set all three");
        }
        return TlsOptions.of(
                settings.require("tls.certificate").as(Values::path),
                settings.require("tls.key").as(Values::path),
                settings.require("tls.trusted").as(Values::path));
    }

    private static IllegalArgumentException conflict(Settings settings, String one, String other) {
        return new IllegalArgumentException(
                settings.require(one)
                        + " and "
                        + settings.require(other)
                        + " exclude each other; remove one");
    }

    private static void requireLoopback(
            List<PeerAddress> peers, @Nullable InetSocketAddress bindAddress) {
        String advice =
                ", and without TLS others on the network could read and change the data. Set"
                        + " tls.certificate, tls.key and tls.trusted, or, on a trusted network, "
                        + PLAINTEXT
                        + "=true";
        for (PeerAddress peer : peers) {
            if (!isLoopback(new InetSocketAddress(peer.host(), peer.port()))) {
                throw new IllegalArgumentException(
                        peer + " isn't on this machine's loopback interface" + advice);
            }
        }
        if (bindAddress != null && !isLoopback(bindAddress)) {
            throw new IllegalArgumentException("transport.bind-address is not loopback" + advice);
        }
    }

    private static boolean isLoopback(InetSocketAddress address) {
        return !address.isUnresolved() && address.getAddress().isLoopbackAddress();
    }
}
