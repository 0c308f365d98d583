package dev.lockstep.raft.admin.api;

import java.util.List;
import java.util.Map;

/**
 * The moves that a host list causes.
 *
 * @param set the set's name
 * @param dryRun whether nothing was changed
 * @param version a status of this version or a later one includes the change; after a dry run, the
 *     current version
 * @param formerHosts the list before the request
 * @param replicas the number of replicas that each listed host will hold
 * @param leaders the number of shards that each listed host should lead
 * @param copies the number of replicas that will be copied to another host
 * @param changes the shards whose voters will change
 */
public record ShardHostsResult(
        String set,
        boolean dryRun,
        long version,
        List<String> formerHosts,
        Map<String, Integer> replicas,
        Map<String, Integer> leaders,
        int copies,
        List<Change> changes) {
    /**
     * The change of one shard.
     *
     * @param shard the shard's number
     * @param group the name of its group
     * @param from the voters that will leave
     * @param to the nodes that will become voters
     */
    public record Change(int shard, String group, List<String> from, List<String> to) {}
}
