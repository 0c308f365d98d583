package dev.lockstep.raft.config;

import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.transport.netty.CertificateNaming;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsMigration;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code transport.*} and {@code tls.*} settings.
 *
 * @param tls null for plaintext
 * @param migration null unless the peer port accepts both protocols
 */
record TransportConfig(
        NettyOptions options, @Nullable TlsOptions tls, @Nullable TlsMigration migration) {
    static final String MIGRATION = "tls-migration";
    static final String PLAINTEXT = "transport.plaintext";
    static final String NAMING = "transport.certificate-naming";
    private static final String BUNDLE = "tls.bundle";
    private static final String KEY_STORE = "tls.key-store";
    private static final String TRUST_STORE = "tls.trust-store";

    static TransportConfig read(Settings settings, List<PeerAddress> peers) {
        TransportConfig config = readPeerPort(settings, peers);
        checkMigration(settings, config);
        return config;
    }

    private static TransportConfig readPeerPort(Settings settings, List<PeerAddress> peers) {
        NettyOptions defaults = NettyOptions.defaults();
        Duration min =
                settings.get("transport.min-backoff", Values::duration, defaults.minBackoff());
        Duration max =
                settings.get("transport.max-backoff", Values::duration, defaults.maxBackoff());
        NettyOptions.Builder builder =
                settings.apply(Keys.TRANSPORT, defaults.with().backoff(min, max));
        NettyOptions options = settings.validate(builder::build);

        boolean plaintext = settings.get(PLAINTEXT, Values::bool, false);
        TlsMigration migration = migration(settings);
        String tlsKey =
                settings.byKey().keySet().stream()
                        .filter(key -> key.startsWith("tls."))
                        .findFirst()
                        .orElse(null);
        if (tlsKey == null || filesAreCleared(settings)) {
            if (!plaintext) {
                requireLoopback(peers, options.bindAddress());
            }
            return new TransportConfig(options, null, null);
        }
        if (plaintext && migration == null) {
            throw conflict(settings, PLAINTEXT, tlsKey);
        }
        TlsOptions tls =
                settings.apply(Keys.TLS, credentials(settings, true))
                        .withNaming(
                                settings.get(
                                        NAMING,
                                        value -> naming(value, peers),
                                        CertificateNaming.ALTERNATIVE_NAMES));
        return new TransportConfig(options, tls, plaintext ? migration : null);
    }

    private static CertificateNaming naming(Object value, List<PeerAddress> peers) {
        return switch (Values.text(value)) {
            case "node" -> CertificateNaming.ALTERNATIVE_NAMES;
            case "host" -> CertificateNaming.listedHosts(peers);
            default -> throw new IllegalArgumentException("use node or host");
        };
    }

    /** Returns the step, which applies to each port or client with both TLS and plaintext. */
    static @Nullable TlsMigration migration(Settings settings) {
        return settings.has(MIGRATION)
                ? settings.require(MIGRATION).as(TransportConfig::step)
                : null;
    }

    private static TlsMigration step(Object value) {
        return switch (Values.text(value)) {
            case "dial-plaintext" -> TlsMigration.DIAL_PLAINTEXT;
            case "dial-tls" -> TlsMigration.DIAL_TLS;
            default -> throw new IllegalArgumentException("use dial-plaintext or dial-tls");
        };
    }

    /**
     * Refuses a step that no port takes. The host would refuse its peers or clients that have not
     * taken it yet.
     */
    private static void checkMigration(Settings settings, TransportConfig peers) {
        boolean clientPortAcceptsBoth =
                settings.get("client-server.plaintext", Values::bool, false)
                        && settings.byKey().keySet().stream()
                                .anyMatch(key -> key.startsWith("client-server.tls."));
        if (settings.has(MIGRATION) && peers.migration() == null && !clientPortAcceptsBoth) {
            throw new IllegalArgumentException(
                    settings.require(MIGRATION)
                            + " applies to a port that has both TLS files and plaintext, but none has."
                            + " Set tls.* and transport.plaintext=true for the peer port, or"
                            + " client-server.tls.* and client-server.plaintext=true for the client port");
        }
    }

    /**
     * Returns whether all file names are blank, which means no TLS. {@link EmptiedGuards} has ruled
     * out an accident.
     */
    private static boolean filesAreCleared(Settings settings) {
        List<String> files =
                ClearedKeys.files("tls.").stream()
                        .filter(settings::has)
                        .map(key -> settings.require(key).value().toString())
                        .toList();
        return !files.isEmpty() && files.stream().allMatch(String::isBlank);
    }

    NettyTransport create() {
        if (tls == null) {
            return NettyTransport.plaintext(options);
        }
        return migration == null
                ? NettyTransport.tls(tls, options)
                : NettyTransport.migrating(tls, options, migration);
    }

    /**
     * Reads the sources of a certificate and of CAs.
     *
     * @param needsTrust whether the other side's certificate is verified
     */
    static TlsOptions credentials(Settings settings, boolean needsTrust) {
        checkStore(settings, BUNDLE, "tls.certificate", "tls.key", KEY_STORE);
        checkStore(settings, KEY_STORE, "tls.certificate", "tls.key");
        checkStore(settings, TRUST_STORE, "tls.trusted");
        String trust = settings.has(TRUST_STORE) ? TRUST_STORE : "tls.trusted";
        TlsOptions tls;
        if (settings.has(BUNDLE)) {
            tls = settings.require(BUNDLE).as(TlsBundle::optionsOf);
        } else if (settings.has(KEY_STORE)) {
            tls = TlsOptions.pkcs12(path(settings, KEY_STORE), password(settings, KEY_STORE));
        } else if (settings.has("tls.certificate") && (settings.has(trust) || !needsTrust)) {
            Path certificate = path(settings, "tls.certificate");
            Path key = settings.get("tls.key", Values::path, certificate);
            tls = TlsOptions.ofServer(certificate, key);
        } else {
            throw new IllegalArgumentException(
                    "TLS is incomplete: tls.certificate, tls.key and tls.trusted belong together."
                            + " Set them, or tls.key-store");
        }
        if (settings.has(TRUST_STORE)) {
            return tls.withTrustStore(path(settings, trust), password(settings, trust));
        }
        return settings.has(trust) ? tls.withTrusted(path(settings, trust)) : tls;
    }

    private static void checkStore(Settings settings, String store, String... pemAlternatives) {
        for (String pem : pemAlternatives) {
            if (settings.has(store) && settings.has(pem)) {
                throw conflict(settings, store, pem);
            }
        }
        if (settings.has(store + "-password") && !settings.has(store)) {
            throw new IllegalArgumentException(
                    settings.require(store + "-password") + " has no effect without " + store);
        }
    }

    private static Path path(Settings settings, String key) {
        return settings.require(key).as(Values::path);
    }

    private static char[] password(Settings settings, String store) {
        String key = store + "-password";
        return settings.get(key, value -> Values.password(value.toString(), key), "").toCharArray();
    }

    static IllegalArgumentException conflict(Settings settings, String one, String other) {
        return new IllegalArgumentException(
                settings.require(one)
                        + " and "
                        + settings.require(other)
                        + " exclude each other; remove one");
    }

    static void requireLoopback(List<PeerAddress> peers, @Nullable InetSocketAddress bindAddress) {
        String advice =
                ", and without TLS others on the network could read and change the data. Set"
                        + " tls.certificate, tls.key and tls.trusted, or, on a trusted network, "
                        + PLAINTEXT
                        + "=true";
        for (PeerAddress peer : peers) {
            if (!isLoopback(new InetSocketAddress(peer.host(), peer.port()))) {
                throw new IllegalArgumentException(
                        peer.host().contains("://")
                                ? "the address of "
                                        + peer.node()
                                        + " starts with a scheme such as http://, but peers are"
                                        + " not URLs. Write it as node=host:port"
                                : peer + " isn't on this machine's loopback interface" + advice);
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
