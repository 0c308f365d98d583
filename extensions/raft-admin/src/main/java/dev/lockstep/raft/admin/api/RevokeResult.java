package dev.lockstep.raft.admin.api;

/**
 * A revoked lease.
 *
 * @param group the group's name
 * @param ended whether the lease has ended; otherwise it ends when its TTL has passed
 * @param lease the lease just before it was revoked
 */
public record RevokeResult(String group, boolean ended, LeasePage.Lease lease) {}
