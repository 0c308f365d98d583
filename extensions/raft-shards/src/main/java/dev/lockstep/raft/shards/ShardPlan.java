package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The moves that a host list causes, counted from the shards' current voters. Immutable.
 *
 * @param replicas the number of replicas that each listed host will hold, sorted by host
 * @param leaders the number of shards that each listed host should lead, sorted by host
 * @param changes the shards whose voters will change, by number
 */
public record ShardPlan(
        Map<NodeId, Integer> replicas, Map<NodeId, Integer> leaders, List<Change> changes) {
    /** Copies the collections. */
    public ShardPlan {
        replicas = Collections.unmodifiableMap(new TreeMap<>(replicas));
        leaders = Collections.unmodifiableMap(new TreeMap<>(leaders));
        changes = List.copyOf(changes);
    }

    /** Returns the number of replicas that will be copied to another host. */
    public int copies() {
        return changes.stream().mapToInt(change -> change.to().size()).sum();
    }

    /**
     * The change of one shard.
     *
     * @param shard the shard's number
     * @param group the name of its group
     * @param from the voters that will leave
     * @param to the nodes that will become voters, or that have lost their disks
     */
    public record Change(int shard, String group, List<NodeId> from, List<NodeId> to) {}
}
