package dev.lockstep.raft.admin.api;

/**
 * A quota on a group's replicated state.
 *
 * @param group the group's name
 * @param name {@code sessions}, or a name that the state machine reports
 * @param usedBytes the size of the state on this node
 * @param limitBytes the quota
 */
public record QuotaInfo(String group, String name, long usedBytes, long limitBytes) {}
