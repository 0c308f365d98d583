package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * A request to transfer leadership.
 *
 * @param group the group's name; optional if the node has exactly one group
 * @param target the new leader; by default, the most up-to-date voter
 */
public record TransferRequest(@Nullable String group, @Nullable String target) {}
