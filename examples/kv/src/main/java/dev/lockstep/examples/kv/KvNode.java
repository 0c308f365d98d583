package dev.lockstep.examples.kv;

import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A node of the cluster: a host with one group, and the server that lets Redis clients in. */
public final class KvNode implements AutoCloseable {
    static final String GROUP = "kv";

    private final RaftHost host;
    private final RaftGroup group;
    private final KvServer server;
    private final @Nullable Meters meters;
    private final @Nullable HttpPort http;

    /**
     * What a node is started with.
     *
     * @param cluster the name that all nodes share
     * @param node which of the peers this is
     * @param peers where the nodes reach each other, this one included
     * @param founders the nodes of the cluster's first start; one that isn't among them joins later
     * @param storage its directory
     * @param redis where Redis clients connect; port 0 takes a free one
     * @param http where {@code /live}, {@code /ready} and {@code /metrics} are; null for nowhere,
     *     and then nothing is measured
     * @param tls between the nodes; null for plaintext, on a network that nobody else reaches
     * @param listedPeersOnly whether nodes that aren't among {@code peers} are refused, so that one
     *     joins only after a restart of the others
     * @param options see {@link #options}
     */
    public record Config(
            ClusterId cluster,
            NodeId node,
            List<PeerAddress> peers,
            List<NodeId> founders,
            Storage storage,
            InetSocketAddress redis,
            @Nullable InetSocketAddress http,
            @Nullable TlsOptions tls,
            boolean listedPeersOnly,
            RaftOptions options) {
        /** Without HTTP and TLS, and whoever knows the cluster's name may join. */
        public Config(
                ClusterId cluster,
                NodeId node,
                List<PeerAddress> peers,
                List<NodeId> founders,
                Storage storage,
                InetSocketAddress redis,
                RaftOptions options) {
            this(cluster, node, peers, founders, storage, redis, null, null, false, options);
        }
    }

    /** The settings of the store that runs on the host. */
    private record Service(
            List<NodeId> founders, InetSocketAddress redis, @Nullable InetSocketAddress http) {}

    private KvNode(
            RaftHost host,
            RaftGroup group,
            KvServer server,
            @Nullable Meters meters,
            @Nullable HttpPort http) {
        this.meters = meters;
        this.http = http;
        this.host = host;
        this.group = group;
        this.server = server;
    }

    /**
     * What a group of this store needs.
     *
     * @throws IllegalArgumentException when the time is too short
     */
    public static RaftOptions options(Duration electionTimeout) {
        return RaftOptions.defaults()
                .with()
                .electionTimeout(electionTimeout)
                .maxPayloadBytes(KvServer.MAX_COMMAND_BYTES)
                .build();
    }

    /**
     * @throws IOException when the directory or a port can't be used; its message says why
     */
    public static KvNode start(Config config) throws IOException {
        TlsOptions tls = config.tls();
        NettyOptions net =
                NettyOptions.defaults().with().listedPeersOnly(config.listedPeersOnly()).build();
        NettyTransport transport =
                tls == null ? NettyTransport.plaintext(net) : NettyTransport.tls(tls, net);
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster(config.cluster().value())
                        .node(config.node().value())
                        .peers(config.peers())
                        .storage(config.storage())
                        .transport(transport)
                        .options(config.options());
        return start(
                builder,
                config.node(),
                tls == null ? null : transport,
                new Service(config.founders(), config.redis(), config.http()));
    }

    /** Starts a node from a loaded configuration. The other parameters are as in {@link Config}. */
    static KvNode start(
            HostConfig config,
            List<NodeId> founders,
            InetSocketAddress redis,
            @Nullable InetSocketAddress http)
            throws IOException {
        NettyTransport transport = config.newTransport();
        return start(
                config.hostBuilder().transport(transport),
                config.node(),
                config.tls().isPresent() ? transport : null,
                new Service(founders, redis, http));
    }

    private static KvNode start(
            RaftHost.Builder builder,
            NodeId node,
            @Nullable NettyTransport tlsTransport,
            Service service)
            throws IOException {
        Meters meters = service.http() == null ? null : new Meters(node);
        RaftHost host =
                builder.metrics(meters == null ? RaftMetrics.NONE : meters.ofHost()).start();
        if (meters != null && tlsTransport != null) {
            meters.watchCertificate(tlsTransport);
        }
        try {
            return open(service, host, meters);
        } catch (IOException | RuntimeException e) {
            try {
                host.close();
            } catch (IOException closing) {
                e.addSuppressed(closing);
            }
            throw e;
        }
    }

    private static KvNode open(Service service, RaftHost host, @Nullable Meters meters)
            throws IOException {
        KvStore store = new KvStore();
        RaftGroup group = host.open(GROUP, service.founders(), store);
        KvServer server = KvServer.start(group, store, Clock.SYSTEM, service.redis());
        try {
            // Last, since a host without its group would be called ready.
            return new KvNode(host, group, server, meters, listen(service.http(), host, meters));
        } catch (IOException | RuntimeException e) {
            server.close();
            throw e;
        }
    }

    private static @Nullable HttpPort listen(
            @Nullable InetSocketAddress address, RaftHost host, @Nullable Meters meters)
            throws IOException {
        if (address == null || meters == null) {
            return null;
        }
        meters.bind(host);
        return HttpPort.start(address, new HttpPort.Pages(host::health, meters::scrape));
    }

    public RaftGroup group() {
        return group;
    }

    /** Where Redis clients connect. */
    public int redisPort() {
        return server.port();
    }

    /** Where HTTP is answered; 0 when it isn't. */
    public int httpPort() {
        return http == null ? 0 : http.port();
    }

    /** As long as the host closes, HTTP says that it isn't ready any more. */
    @Override
    public void close() throws IOException {
        server.close();
        try {
            host.close();
        } finally {
            if (http != null) {
                http.close();
            }
            if (meters != null) {
                meters.close();
            }
        }
    }
}
