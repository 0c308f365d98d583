package dev.lockstep.raft.coordination.inspect;

import java.time.Duration;

/**
 * A lease.
 *
 * @param client the name that its client gave itself, or empty. The name is not authenticated, and
 *     appears one round trip after the lease
 * @param revoked whether {@code Inspector.revokeLease} was called, so that the lease is running out
 * @param holding the number of its granted acquisitions
 * @param waiting the number of its queued acquisitions
 */
public record LeaseInfo(
        long id, Duration ttl, String client, boolean revoked, int holding, int waiting) {}
