package dev.lockstep.raft.config;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.node.HostExtension;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;

/** Refuses to start a host whose code has turned off a guard of its peer or admin port. */
final class ConfiguredGuards implements HostExtension {
    /** A name, because raft-admin is optional. */
    private static final String ADMIN_SERVER = "dev.lockstep.raft.admin.AdminServer";

    private final HostConfig config;

    ConfiguredGuards(HostConfig config) {
        this.config = config;
    }

    @Override
    public void validate(
            NodeId node, Peers peers, Transport transport, List<HostExtension> extensions) {
        if (transport instanceof NettyTransport netty) {
            checkTransport(netty);
            if ((netty.tlsOptions().isEmpty() || netty.tlsMigration().isPresent())
                    && !config.settings().get(TransportConfig.PLAINTEXT, Values::bool, false)) {
                TransportConfig.requireLoopback(
                        ownAddress(node, peers), netty.options().bindAddress());
            }
        } else if (config.transportOptions().listedPeersOnly() && config.takenTransport() == null) {
            throw dropped("transport.listed-peers-only");
        }
        extensions.stream()
                .filter(extension -> extension.getClass().getName().equals(ADMIN_SERVER))
                .forEach(endpoint -> AdminConfig.requireGuards(config, endpoint));
    }

    private void checkTransport(NettyTransport transport) {
        TlsOptions tls = config.tls().orElse(null);
        boolean opensPort =
                transport.tlsMigration().isPresent()
                        && !config.settings().get(TransportConfig.PLAINTEXT, Values::bool, false);
        if (tls != null
                && (opensPort
                        || transport.tlsOptions().filter(own -> own.isAsStrictAs(tls)).isEmpty())) {
            throw dropped("tls.*");
        }
        NettyOptions configured = config.transportOptions();
        NettyOptions actual = transport.options();
        if (configured.listedPeersOnly() && !actual.listedPeersOnly()) {
            throw dropped("transport.listed-peers-only");
        }
        if (configured.bindAddress() != null
                && !configured.bindAddress().equals(actual.bindAddress())) {
            throw dropped("transport.bind-address");
        }
    }

    /** Code may have replaced the peers that were checked at load time. */
    private static List<PeerAddress> ownAddress(NodeId node, Peers peers) {
        try {
            PeerAddress address = peers.resolver().resolve(node);
            return address == null ? List.of() : List.of(address);
        } catch (IOException reportedByTheTransport) {
            return List.of();
        }
    }

    private static IllegalArgumentException dropped(String key) {
        return new IllegalArgumentException(
                "the transport set in code drops or replaces the configured "
                        + key
                        + ", so the host was not started. Use HostConfig.newTransport(), or remove the setting");
    }

    /** Another kind of transport shows its TLS only once it has started. */
    @Override
    public void start(RaftHost host) throws IOException {
        TlsOptions tls = config.tls().orElse(null);
        NettyTransport taken = config.takenTransport();
        if (tls == null
                || host.transport() instanceof NettyTransport
                || (taken != null && !taken.trustedAuthorities().isEmpty())) {
            return;
        }
        List<X509Certificate> trusted = host.transport().trustedAuthorities();
        if (trusted.isEmpty()
                || !ClientPortTls.forClient(NettyTransport.keySources(tls))
                        .trusted()
                        .containsAll(trusted)) {
            throw dropped("tls.*");
        }
    }
}
