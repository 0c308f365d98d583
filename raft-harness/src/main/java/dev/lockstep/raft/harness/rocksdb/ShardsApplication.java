package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.harness.Harness;
import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.NodeConfig;
import dev.lockstep.raft.harness.cluster.Version;
import dev.lockstep.raft.harness.nemesis.Nemesis;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Runs and inspects {@link ShardsServer} as local processes. An instance serves one run, because it
 * tracks which nodes are in service.
 */
public final class ShardsApplication implements Application {
    /** The number of nodes that a run needs. Three of them start. */
    public static final int NODES = 6;

    private final Application server;
    private final Set<String> inService = ConcurrentHashMap.newKeySet();
    private final Map<String, NodeConfig> started = new ConcurrentHashMap<>();

    /** Takes a class path that has the harness and its dependencies. */
    public ShardsApplication(String classPath) {
        server = new RocksApplication(classPath, ShardsServer.class);
        inService.addAll(List.of("n1", "n2", "n3"));
    }

    /** Returns a builder for the run. */
    public Harness.Builder harness() {
        return Harness.builder(this, RocksClient::new).nodes(NODES).nemeses(List.of(nemesis()));
    }

    /** Returns the nemesis {@code resize}, which changes the hosts and kills some meanwhile. */
    public Nemesis nemesis() {
        return new Resize(this);
    }

    void add(String node) {
        inService.add(node);
    }

    void retire(String node) {
        inService.remove(node);
    }

    /** Returns the data directory of a node that has been started. */
    Path directory(String node) {
        return Objects.requireNonNull(started.get(node), node).dataDirectory();
    }

    @Override
    public List<String> nodesInService(List<String> nodes) {
        return nodes.stream().filter(inService::contains).toList();
    }

    @Override
    public List<String> launcher(Version version) {
        return server.launcher(version);
    }

    /**
     * Lists the nodes in service as peers. Running hosts must learn a new host's address from its
     * handshake, which the proxies filter, so a host that has run before is dialed directly.
     */
    @Override
    public List<String> arguments(NodeConfig node) {
        started.put(node.name(), node);
        Map<String, InetSocketAddress> peers = new HashMap<>(node.peers());
        started.forEach((name, other) -> peers.put(name, other.peers().get(name)));
        peers.keySet().retainAll(inService);
        return server.arguments(
                new NodeConfig(
                        node.name(),
                        node.dataDirectory(),
                        node.bindHost(),
                        node.clientPort(),
                        peers,
                        node.joining(),
                        node.version()));
    }

    @Override
    public Map<String, String> environment(NodeConfig node) {
        return server.environment(node);
    }

    @Override
    public boolean isReady(InetSocketAddress node) throws IOException {
        return server.isReady(node);
    }

    /** Returns the node's term if it leads the directory. */
    @Override
    public OptionalLong leaderTerm(InetSocketAddress node) throws IOException {
        return server.leaderTerm(node);
    }

    /**
     * Returns a digest only with three hosts. After a failed phase more can remain, and they hold
     * different shards.
     */
    @Override
    public Optional<String> stateDigest(InetSocketAddress node) throws IOException {
        return inService.size() == 3 ? server.stateDigest(node) : Optional.empty();
    }
}
