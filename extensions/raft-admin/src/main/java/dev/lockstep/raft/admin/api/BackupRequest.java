package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * A request for an online backup.
 *
 * @param group the group's name; optional if the node has exactly one group
 * @param compress whether to compress the backup; false by default
 */
public record BackupRequest(@Nullable String group, boolean compress) {}
