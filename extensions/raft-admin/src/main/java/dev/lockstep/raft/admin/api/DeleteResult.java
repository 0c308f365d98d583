package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * The result of deleting keys, latches or atomic longs.
 *
 * @param group the group's name
 * @param deleted how many were deleted
 * @param next the value of {@code after} that deletes the rest, if more have the prefix
 */
public record DeleteResult(String group, long deleted, @Nullable String next) {}
