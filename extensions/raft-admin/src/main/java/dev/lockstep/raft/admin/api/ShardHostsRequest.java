package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to set the hosts of a shard set. It is safe to repeat.
 *
 * @param set the set's name; optional if the node runs exactly one
 * @param hosts the whole new list
 * @param dryRun whether to return the plan and change nothing
 */
public record ShardHostsRequest(@Nullable String set, List<String> hosts, boolean dryRun) {
    /** The route that takes the request. */
    public static final String PATH = "/v1/shards/hosts";
}
