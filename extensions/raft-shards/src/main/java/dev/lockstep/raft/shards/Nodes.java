package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.util.Collection;
import java.util.List;

/** Operations on lists of nodes, which keep their order. */
final class Nodes {
    private Nodes() {}

    static List<NodeId> of(List<ReplicaId> replicas) {
        return replicas.stream().map(ReplicaId::node).toList();
    }

    static List<NodeId> without(List<NodeId> nodes, Collection<NodeId> others) {
        return nodes.stream().filter(node -> !others.contains(node)).toList();
    }

    /**
     * Returns the nodes of a host list, sorted.
     *
     * @throws IllegalArgumentException if it is empty, or a name is invalid or repeated
     */
    static List<NodeId> parse(Collection<String> names) {
        List<NodeId> nodes = names.stream().map(NodeId::of).sorted().distinct().toList();
        if (nodes.isEmpty() || nodes.size() < names.size()) {
            throw new IllegalArgumentException(
                    "a host list must name at least one host, and each only once: " + names);
        }
        return nodes;
    }
}
