package dev.lockstep.raft.harness.cluster;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The settings for one start of a node. Paths and addresses are as that node sees them.
 *
 * @param name the node's name
 * @param dataDirectory the directory for all of its durable state
 * @param bindHost the interface to listen on
 * @param clientPort the port on which to serve clients
 * @param peers the Raft address of every node, in name order. The node listens on the port of its
 *     own entry; the other entries may be proxies.
 * @param joining whether the node must wait to be added instead of bootstrapping the group
 * @param version the version that is being started
 */
public record NodeConfig(
        String name,
        Path dataDirectory,
        String bindHost,
        int clientPort,
        Map<String, InetSocketAddress> peers,
        boolean joining,
        Version version) {
    /** Copies the peers, which must include this node. */
    public NodeConfig {
        if (!peers.containsKey(name)) {
            throw new IllegalArgumentException(name + " is not one of " + peers.keySet());
        }
        peers = Collections.unmodifiableMap(new TreeMap<>(peers));
    }

    /** Returns the peers as {@code n1=host:port,n2=host:port}. */
    public String peerList() {
        return peers.entrySet().stream()
                .map(peer -> peer.getKey() + "=" + hostAndPort(peer.getValue()))
                .collect(Collectors.joining(","));
    }

    private static String hostAndPort(InetSocketAddress address) {
        return address.getHostString() + ":" + address.getPort();
    }
}
