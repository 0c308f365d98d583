package dev.lockstep.raft.admin.api;

import java.util.List;

/**
 * The shard sets that a node runs.
 *
 * @param node the node that responded
 * @param sets the sets, sorted by name
 */
public record ShardSets(String node, List<ShardSetInfo> sets) {
    /** The route that serves the sets. */
    public static final String PATH = "/v1/shards";
}
