package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.NodeId;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The pairs of nodes that cannot communicate. Thread-safe. */
final class Partitions {
    private final Set<Set<NodeId>> pairs = ConcurrentHashMap.newKeySet();

    void add(NodeId one, NodeId other) {
        pairs.add(Set.of(one, other));
    }

    boolean between(NodeId one, NodeId other) {
        return !pairs.isEmpty() && !one.equals(other) && pairs.contains(Set.of(one, other));
    }

    void remove(NodeId one, NodeId other) {
        pairs.remove(Set.of(one, other));
    }
}
