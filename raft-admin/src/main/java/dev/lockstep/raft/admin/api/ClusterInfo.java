package dev.lockstep.raft.admin.api;

import java.util.List;

/**
 * The cluster as seen from one node.
 *
 * @param cluster the cluster's name
 * @param node the node that responded
 * @param groups the number of groups on all nodes that responded
 * @param unavailableGroups the number of groups without a confirmed leader and quorum
 * @param failuresTolerated how many more nodes, whichever they are, can fail with every group still
 *     available
 * @param reason the explanation of {@code failuresTolerated}
 * @param nodes all known nodes, including dead ones, sorted by name
 * @param elections recent elections seen by any node, newest first
 */
public record ClusterInfo(
        String cluster,
        String node,
        int groups,
        int unavailableGroups,
        int failuresTolerated,
        String reason,
        List<ClusterNode> nodes,
        List<Election> elections) {}
