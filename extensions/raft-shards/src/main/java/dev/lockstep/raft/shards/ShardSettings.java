package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import java.util.List;

/** What the application configures for a set. The initial hosts are sorted. */
record ShardSettings(
        ShardNames names, int replicas, List<NodeId> initialHosts, ShardStores stores) {
    /** Returns false if there are too few initial hosts, so that the set can only be joined. */
    boolean mayCreate() {
        return initialHosts.size() >= replicas || initialHosts.size() == 1;
    }

    static String tooFewHosts(ShardNames names, int replicas, List<NodeId> hosts) {
        return ("'%s' was not created: %d replicas need as many hosts, but there are"
                        + " only %s. List more peers, or lower the replicas")
                .formatted(names.set(), replicas, hosts);
    }
}
