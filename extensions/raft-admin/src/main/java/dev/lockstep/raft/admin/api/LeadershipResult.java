package dev.lockstep.raft.admin.api;

import java.util.Map;

/**
 * The result of draining, resuming or balancing one node.
 *
 * @param node the node's name
 * @param draining whether it now avoids leadership
 * @param moved the number of leaderships transferred
 * @param leading the number of groups that it still leads
 * @param failed the number of transfers that were not seen to succeed
 * @param failures the reasons for up to 50 of those, by group
 */
public record LeadershipResult(
        String node,
        boolean draining,
        int moved,
        int leading,
        int failed,
        Map<String, String> failures) {}
