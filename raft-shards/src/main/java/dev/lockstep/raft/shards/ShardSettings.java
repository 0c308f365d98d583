package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import java.util.List;

/** What the application configures for a set. The initial hosts are sorted. */
record ShardSettings(
        ShardNames names, int replicas, List<NodeId> initialHosts, ShardStores stores) {}
