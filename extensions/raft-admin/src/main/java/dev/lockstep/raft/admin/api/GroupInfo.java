package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * One replica's view of its group.
 *
 * @param group the group's name
 * @param node the replica's node
 * @param role {@code LEADER}, {@code FOLLOWER}, {@code PRE_CANDIDATE}, {@code CANDIDATE}, {@code
 *     FOUNDING}, {@code HALTED}, or {@code CLOSED} for a replica that is only stored
 * @param term the replica's term
 * @param leader the leader, if known
 * @param lastIndex the index of the last log entry
 * @param commit the commit index
 * @param applied the applied index
 * @param snapshot the last index in the latest snapshot, or 0
 * @param members the latest configuration, once the replica has one
 * @param fault the replica's fault, if any
 */
public record GroupInfo(
        String group,
        String node,
        String role,
        long term,
        @Nullable String leader,
        long lastIndex,
        long commit,
        long applied,
        long snapshot,
        @Nullable Members members,
        @Nullable FaultInfo fault) {}
