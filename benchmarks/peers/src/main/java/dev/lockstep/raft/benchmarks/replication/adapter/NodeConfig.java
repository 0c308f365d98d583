package dev.lockstep.raft.benchmarks.replication.adapter;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one node.
 *
 * @param store how the state machine also puts each command into RocksDB, or null if it does not
 * @param firstPort the start of the cluster's port range
 * @param proxied whether nodes reach each other through delay proxies
 * @param keyStore the file of the {@link SharedCertificate}, or null for plaintext
 * @param sharedMemory the cluster's directory for buffers that need no durability
 */
public record NodeConfig(
        int index,
        int nodes,
        int groups,
        @Nullable StoreMode store,
        Api api,
        int firstPort,
        boolean proxied,
        @Nullable String keyStore,
        String sharedMemory) {
    /** An adapter may use five ports from its listen port. The sixth is the proxy's. */
    public static final int PORTS_PER_NODE = 6;

    /** The directory for durable state, relative to the node's working directory. */
    public static final String DATA = "data";

    static final String LOOPBACK = "127.0.0.1";
    static final String CLUSTER = "benchmark";

    /** Lockstep's default, which the other systems are given too. */
    static final int ELECTION_TIMEOUT_MILLIS = 1_000;

    static String name(int node) {
        return "n" + node;
    }

    public int listenPort() {
        return firstPort + index * PORTS_PER_NODE;
    }

    public int advertisedPort(int node) {
        return firstPort + node * PORTS_PER_NODE + (proxied ? PORTS_PER_NODE - 1 : 0);
    }

    /** The peers send heartbeats per group. For many groups, their usual rate saturates a CPU. */
    int peerElectionTimeoutMillis() {
        return groups > 16 ? 20 * ELECTION_TIMEOUT_MILLIS : ELECTION_TIMEOUT_MILLIS;
    }

    String address(int node) {
        return LOOPBACK + ":" + advertisedPort(node);
    }

    <T> List<T> mapNodes(Function<Integer, T> mapper) {
        return IntStream.range(0, nodes).boxed().map(mapper).toList();
    }

    Path directory(String name) throws IOException {
        return Files.createDirectories(Path.of(DATA, name).toAbsolutePath());
    }
}
