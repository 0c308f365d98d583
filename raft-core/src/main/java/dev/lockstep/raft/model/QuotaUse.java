package dev.lockstep.raft.model;

/**
 * The size of some replicated state on one replica, and its quota.
 *
 * @param usedBytes the estimated heap that the state takes
 * @param quotaBytes the limit, or 0 while the state is too small to need one
 * @param refusing whether the quota refuses writes. It can do so below the limit, when the writes
 *     do not fit into the remainder
 */
public record QuotaUse(long usedBytes, long quotaBytes, boolean refusing) {
    /** No state and no quota. */
    public static final QuotaUse NONE = new QuotaUse(0, 0);

    /** Describes a quota that refuses writes once it is used up. */
    public QuotaUse(long usedBytes, long quotaBytes) {
        this(usedBytes, quotaBytes, quotaBytes > 0 && usedBytes >= quotaBytes);
    }
}
