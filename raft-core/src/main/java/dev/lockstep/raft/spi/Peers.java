package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/**
 * The nodes that a host knows at startup. Others may connect later.
 *
 * @param nodes the host itself and the nodes that it connects to, without duplicates
 * @param resolver looks up their current addresses
 */
public record Peers(List<NodeId> nodes, PeerResolver resolver) {
    public Peers {
        nodes = List.copyOf(nodes);
        if (new HashSet<>(nodes).size() < nodes.size()) {
            throw new IllegalArgumentException("a peer is named twice in " + nodes);
        }
    }

    /**
     * Returns peers with fixed addresses. Host names are still resolved for each connection.
     *
     * @throws IllegalArgumentException if a node is listed twice
     */
    public static Peers at(List<PeerAddress> addresses) {
        Map<NodeId, PeerAddress> byNode = new HashMap<>();
        addresses.forEach(address -> byNode.put(address.node(), address));
        return new Peers(addresses.stream().map(PeerAddress::node).toList(), byNode::get);
    }
}
