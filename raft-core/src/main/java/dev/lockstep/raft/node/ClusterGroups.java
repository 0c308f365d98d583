package dev.lockstep.raft.node;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The groups that a cluster's hosts store, whether open or not.
 *
 * @param hosts for each group, the nodes that have a replica other than a witness; both are sorted
 * @param silent the peers and members that did not list their groups, because they are unreachable.
 *     They may have further groups
 */
public record ClusterGroups(Map<GroupId, List<NodeId>> hosts, List<NodeId> silent) {
    /** Copies the collections. */
    public ClusterGroups {
        Map<GroupId, List<NodeId>> sorted = new TreeMap<>();
        hosts.forEach((group, nodes) -> sorted.put(group, nodes.stream().sorted().toList()));
        hosts = Collections.unmodifiableMap(sorted);
        silent = silent.stream().sorted().toList();
    }
}
