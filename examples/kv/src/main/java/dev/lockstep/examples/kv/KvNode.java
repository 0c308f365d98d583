package dev.lockstep.examples.kv;

import dev.lockstep.examples.kv.monitor.MonitoringServer;
import dev.lockstep.examples.kv.monitor.NodeMetrics;
import dev.lockstep.examples.kv.server.KvServer;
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

/** A cluster node: a Raft host with one group, and a server for Redis clients. */
public final class KvNode implements AutoCloseable {
    static final String GROUP = "kv";

    private final RaftHost host;
    private final RaftGroup group;
    private final KvServer server;
    private final @Nullable NodeMetrics meters;
    private final @Nullable MonitoringServer http;

    /**
     * The configuration of a node.
     *
     * @param cluster the cluster name, the same on all nodes
     * @param node this node's name
     * @param peers the Raft addresses of the nodes, including this one
     * @param founders the initial voters; other nodes join through a membership change
     * @param storage the node's storage
     * @param redis the address for Redis clients; port 0 selects a free port
     * @param http the address for {@code /live}, {@code /ready} and {@code /metrics}, or null to
     *     disable HTTP and metrics
     * @param tls the TLS settings between nodes, or null for plaintext on a trusted network
     * @param listedPeersOnly whether to reject nodes that are not in {@code peers}; adding a node
     *     then requires restarting the others
     * @param options the group's options; see {@link KvNode#options(Duration)}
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
        /**
         * Creates a configuration without HTTP or TLS. Any node that knows the cluster name may
         * connect.
         */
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
            @Nullable NodeMetrics meters,
            @Nullable MonitoringServer http) {
        this.meters = meters;
        this.http = http;
        this.host = host;
        this.group = group;
        this.server = server;
    }

    /**
     * Returns the Raft options that the store requires.
     *
     * @throws IllegalArgumentException if the election timeout is too short
     */
    public static RaftOptions options(Duration electionTimeout) {
        return RaftOptions.defaults()
                .with()
                .electionTimeout(electionTimeout)
                .maxPayloadBytes(KvServer.MAX_COMMAND_BYTES)
                .build();
    }

    /**
     * Starts a node.
     *
     * @throws IOException if the data directory or a port cannot be used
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
        NodeMetrics meters = service.http() == null ? null : new NodeMetrics(node);
        RaftHost host =
                builder.metrics(meters == null ? RaftMetrics.NONE : meters.raftMetrics()).start();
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

    private static KvNode open(Service service, RaftHost host, @Nullable NodeMetrics meters)
            throws IOException {
        KvStore store = new KvStore();
        RaftGroup group = host.open(GROUP, service.founders(), store);
        KvServer server = KvServer.start(group, store, Clock.SYSTEM, service.redis());
        try {
            // Start HTTP last: a host with no open group reports itself ready.
            return new KvNode(host, group, server, meters, listen(service.http(), host, meters));
        } catch (IOException | RuntimeException e) {
            server.close();
            throw e;
        }
    }

    private static @Nullable MonitoringServer listen(
            @Nullable InetSocketAddress address, RaftHost host, @Nullable NodeMetrics meters)
            throws IOException {
        if (address == null || meters == null) {
            return null;
        }
        meters.bind(host);
        return MonitoringServer.start(
                address, new MonitoringServer.Endpoints(host::health, meters::scrape));
    }

    public RaftGroup group() {
        return group;
    }

    /** Returns the port for Redis clients. */
    public int redisPort() {
        return server.port();
    }

    /** Returns the HTTP port, or 0 if HTTP is disabled. */
    public int httpPort() {
        return http == null ? 0 : http.port();
    }

    /** Stops the node. HTTP stops last, so that it reports "not ready" while the host closes. */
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
