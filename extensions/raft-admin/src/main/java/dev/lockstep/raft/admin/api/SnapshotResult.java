package dev.lockstep.raft.admin.api;

/**
 * A durable snapshot.
 *
 * @param group the group's name
 * @param node the node that took it
 * @param index the last index in the snapshot
 */
public record SnapshotResult(String group, String node, long index) {}
