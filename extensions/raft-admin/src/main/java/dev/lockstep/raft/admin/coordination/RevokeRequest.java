package dev.lockstep.raft.admin.coordination;

import org.jspecify.annotations.Nullable;

/**
 * A request to revoke a lease.
 *
 * @param group the group's name; by default, the node's coordination group
 * @param lease the lease's ID, in decimal
 * @param force whether to end the lease at once, while its client may still rely on it; otherwise
 *     it can no longer be renewed, and ends when its TTL has passed
 */
public record RevokeRequest(@Nullable String group, String lease, boolean force) {}
