package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * A request for a snapshot of one replica.
 *
 * @param group the group's name; optional if the node has exactly one group
 */
public record SnapshotRequest(@Nullable String group) {}
