package dev.lockstep.raft.benchmarks.coordination;

import dev.lockstep.raft.benchmarks.NoOpStateMachine;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.metrics.micrometer.MicrometerMetrics;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Lockstep with default options, file storage and remote clients. */
final class LockstepAdapter implements Adapter {
    private static final String CLUSTER = "benchmark";
    private static final String WRITES = "writes";

    @Override
    public String description() {
        return "FencedLock and a map watch, through RaftClient";
    }

    @Override
    public String durability() {
        return "synced to disk on a majority before the acknowledgement";
    }

    @Override
    public Server serve(int index, List<Ports> servers, Path directory) throws IOException {
        String[] peers = new String[servers.size()];
        Arrays.setAll(peers, i -> "n" + i + "=" + servers.get(i).peerAddress());
        var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        var metrics = MicrometerMetrics.builder(registry, "n" + index).histograms().build();
        RaftHost host =
                RaftHost.builder()
                        .cluster(CLUSTER)
                        .node("n" + index)
                        .peers(peers)
                        .storage(FileStorage.in(directory))
                        .transport(NettyTransport.plaintext())
                        .metrics(metrics)
                        .start();
        metrics.bind(host);
        Coordination embedded = Coordination.open(host);
        RaftGroup writes = host.open(WRITES, new NoOpStateMachine());
        ClientServer.builder().listen(servers.get(index).clientAddress()).start(host);
        writes.awaitLeader().join();
        RaftGroup locks = Objects.requireNonNull(host.group(Coordination.DEFAULT_GROUP));
        locks.awaitReady().join();
        return new Server(
                () -> clientOf(embedded),
                () -> locks.status().role() == Role.LEADER,
                () -> registry.get("lockstep.log.write").timer().count(),
                Map.of(WriteWorkload.EMBEDDED, window -> writeIfLeader(writes, window)));
    }

    private static void writeIfLeader(RaftGroup group, Window window) throws InterruptedException {
        var before = group.status();
        if (before.role() == Role.LEADER) {
            new WriteWorkload(group).run(window);
            if (group.status().term() != before.term()) {
                throw new IllegalStateException("the leader changed during the embedded writes");
            }
        }
    }

    @Override
    public Client connect(List<Ports> servers) {
        return clientOf(Coordination.connect(client(servers).group(Coordination.DEFAULT_GROUP)));
    }

    private static Client clientOf(Coordination coordination) {
        var map = coordination.map("benchmark");
        return new Client() {
            @Override
            public Mutex mutex(String name) {
                return Mutex.of(coordination.lock(name));
            }

            @Override
            public void put(String key, String value) {
                map.put(key, value);
            }

            @Override
            public void watch(String key, Runnable listener) {
                map.watch(key, change -> listener.run());
            }
        };
    }

    @Override
    public Map<String, Workload> ownWorkloads(List<Ports> servers) {
        return Map.of(WriteWorkload.REMOTE, new WriteWorkload(client(servers).group(WRITES)));
    }

    private static RaftClient client(List<Ports> servers) {
        String[] seeds = servers.stream().map(Ports::clientAddress).toArray(String[]::new);
        return RaftClient.builder().cluster(CLUSTER).seeds(seeds).build();
    }
}
