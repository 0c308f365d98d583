package dev.lockstep.raft.model;

/**
 * The size of some replicated state on one replica, and its quota.
 *
 * @param usedBytes the estimated heap that the state takes
 * @param quotaBytes the limit, or 0 while the state is too small to need one
 */
public record QuotaUse(long usedBytes, long quotaBytes) {
    /** No state and no quota. */
    public static final QuotaUse NONE = new QuotaUse(0, 0);
}
