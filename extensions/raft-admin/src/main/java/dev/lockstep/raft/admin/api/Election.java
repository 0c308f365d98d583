package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * A change of leader.
 *
 * @param atMillis when it took place, in milliseconds since the Unix epoch
 * @param group the group's name
 * @param term the new leader's term
 * @param leader the new leader
 * @param previousLeader the leader before it, if known
 */
public record Election(
        long atMillis, String group, long term, String leader, @Nullable String previousLeader) {}
