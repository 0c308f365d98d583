package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * A request to delete this node's replica of a group and rebuild it from its peers.
 *
 * @param group the group's name; optional if the node has exactly one group
 * @param discardHistory whether to delete even a replica of another history than its peers', whose
 *     writes they lack
 */
public record ResetRequest(@Nullable String group, boolean discardHistory) {
    /** The route that takes this request. */
    public static final String PATH = "/v1/reset";
}
