package dev.lockstep.raft.benchmarks.replication.adapter;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.metrics.micrometer.MicrometerMetrics;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lockstep with file storage, default options and the metrics of a monitored host. Uses only the
 * API of 0.11.
 */
final class LockstepAdapter implements Adapter {
    private static final int SESSIONS = 4;
    private static final int MAX_TAGGED_GROUPS = 100;

    private final List<Counter> counters;
    private final List<RaftGroup> groups = new ArrayList<>();
    private final List<RaftSession> sessions = new ArrayList<>();
    private final RaftGroup group;
    private int nextSession;

    /** Null unless the interface is {@link Api#JSON}. */
    private final @Nullable TypedClient<LockstepOrders.Order, String, Long> orders;

    /** Takes the commands that arrive at a follower. */
    private final GroupClient atFollower;

    LockstepAdapter(NodeConfig config) throws IOException {
        List<String> peers = config.mapNodes(i -> NodeConfig.name(i) + "=" + config.address(i));
        MicrometerMetrics metrics = metrics(config);
        RaftHost host =
                RaftHost.builder()
                        .cluster(NodeConfig.CLUSTER)
                        .node(NodeConfig.name(config.index()))
                        .peers(peers.toArray(String[]::new))
                        .storage(FileStorage.in(config.directory("log")))
                        .transport(transport(config))
                        .metrics(metrics)
                        .start();
        metrics.bind(host);
        counters = Counter.perGroup(config);
        for (Counter counter : counters) {
            String name = "counter" + groups.size();
            StoreMode store = config.store();
            StateMachine machine =
                    store != null
                            ? new LockstepStore(config.directory(name), counter, store)
                            : config.api() == Api.JSON
                                    ? new LockstepOrders()
                                    : new CounterMachine(counter);
            groups.add(host.open(name, machine));
        }
        group = groups.get(0);
        orders = config.api() == Api.JSON ? group.typed(LockstepOrders.CODECS) : null;
        atFollower = config.api() == Api.REMOTE ? serveAndConnect(host, config) : group;
    }

    private GroupClient serveAndConnect(RaftHost host, NodeConfig config) throws IOException {
        List<String> servers =
                config.mapNodes(i -> NodeConfig.LOOPBACK + ":" + (config.advertisedPort(i) + 1));
        ClientServer.builder().listen(servers.get(config.index())).start(host);
        return RaftClient.builder()
                .cluster(NodeConfig.CLUSTER)
                .seeds(servers.toArray(String[]::new))
                .build()
                .group(group.id().name());
    }

    /** Like the admin endpoint, uses histograms and keeps the number of series small. */
    private static MicrometerMetrics metrics(NodeConfig config) {
        var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        MicrometerMetrics.Builder builder =
                MicrometerMetrics.builder(registry, NodeConfig.name(config.index())).histograms();
        return (config.groups() <= MAX_TAGGED_GROUPS ? builder : builder.withoutGroupTag()).build();
    }

    private static NettyTransport transport(NodeConfig config) {
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), config.listenPort());
        NettyOptions options = NettyOptions.defaults().with().bindAddress(address).build();
        String keyStore = config.keyStore();
        if (keyStore == null) {
            return NettyTransport.plaintext(options);
        }
        char[] password = SharedCertificate.PASSWORD.toCharArray();
        return NettyTransport.tls(TlsOptions.pkcs12(Path.of(keyStore), password), options);
    }

    @Override
    public boolean isLeader() {
        return leads(0);
    }

    @Override
    public boolean leads(int index) {
        return groups.get(index).status().role() == Role.LEADER;
    }

    @Override
    public void transferLeadership(int index, int node) {
        var unused = groups.get(index).transferLeadership(new NodeId(NodeConfig.name(node)));
    }

    @Override
    public CompletableFuture<?> write(byte[] command) {
        return orders == null
                ? group.propose(Payload.wrap(command))
                : orders.propose(LockstepOrders.orderLike(command));
    }

    @Override
    public CompletableFuture<?> forward(byte[] command) {
        return atFollower.propose(Payload.wrap(command));
    }

    @Override
    public CompletableFuture<?> write(int index, byte[] command) {
        return groups.get(index).propose(Payload.wrap(command));
    }

    @Override
    public synchronized CompletableFuture<?> writeInSession(byte[] command) {
        if (sessions.size() < SESSIONS) {
            sessions.add(group.openSession().join());
        }
        nextSession = (nextSession + 1) % sessions.size();
        return sessions.get(nextSession).propose(Payload.wrap(command));
    }

    @Override
    public CompletableFuture<?> read() {
        return group.read(Payload.EMPTY);
    }

    @Override
    public CompletableFuture<?> readRow(long sequence) {
        return group.read(Payload.of(sequence));
    }

    @Override
    public String digest() {
        return orders == null
                ? Counter.digest(counters)
                : orders.read("", ReadLevel.LOCAL).join().toString();
    }

    private record CounterMachine(Counter counter) implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.of(counter.apply(command.payload().asByteBuffer()));
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(counter.state().count());
        }

        @Override
        public SnapshotSource snapshot() {
            Counter.State state = counter.state();
            return out -> {
                out.writeLong(state.count());
                out.writeLong(state.hash());
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            counter.restore(new Counter.State(in.readLong(), in.readLong()));
        }
    }
}
