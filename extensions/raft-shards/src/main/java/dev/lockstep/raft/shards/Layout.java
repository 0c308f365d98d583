package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Where an operator wants a set's groups. It is only intent: a group's own log decides its members.
 *
 * @param version counts the layouts from 1
 * @param history the directory's history in which this layout was set
 * @param replicas the configured number of replicas, which a set on a single host does not reach
 * @param hosts sorted by name
 */
record Layout(
        long version,
        UUID history,
        int replicas,
        List<Host> hosts,
        List<NodeId> directoryVoters,
        List<Assignment> shards) {
    /**
     * A listed host.
     *
     * @param zone empty if it names none
     * @param disk the incarnation of its data directory
     */
    record Host(NodeId node, String zone, UUID disk) {}

    /** A shard's wanted voters, sorted, and the one that should lead. */
    record Assignment(List<NodeId> voters, NodeId leader) {}

    @Nullable Host host(NodeId node) {
        for (Host host : hosts) {
            if (host.node().equals(node)) {
                return host;
            }
        }
        return null;
    }

    /** Returns whether the node is listed with this data directory. */
    boolean admits(NodeId node, UUID disk) {
        Host host = host(node);
        return host != null && host.disk().equals(disk);
    }
}
