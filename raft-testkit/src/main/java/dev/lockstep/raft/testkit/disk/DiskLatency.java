package dev.lockstep.raft.testkit.disk;

/**
 * Describes a disk's latency, which is charged to the calling loop.
 *
 * @param callNanos the maximum duration of an operation other than a sync
 * @param minSyncNanos the minimum duration of a sync
 * @param maxSyncNanos the maximum duration of a sync that does not stall
 * @param stuckChance the probability that a sync stalls
 * @param stuckNanos the duration of a stalled sync
 */
public record DiskLatency(
        long callNanos, long minSyncNanos, long maxSyncNanos, double stuckChance, long stuckNanos) {
    /** No latency, for tests that check only durability. */
    public static final DiskLatency NONE = new DiskLatency(0, 0, 0, 0, 0);

    /** The latency of a fast local disk. */
    public static final DiskLatency FAST = new DiskLatency(2_000, 100_000, 400_000, 0, 0);
}
