package dev.lockstep.raft.testkit.disk;

import dev.lockstep.raft.testkit.sim.SeededRandom;

/**
 * Describes a disk's latency, which is {@linkplain dev.lockstep.raft.testkit.sim.VirtualTime#spend
 * charged} to the calling loop.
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

    /** Returns whether an operation of this duration counts as stalled. */
    boolean isStuck(long nanos) {
        return stuckChance > 0 && nanos >= stuckNanos;
    }

    long nanos(DiskOperation operation, SeededRandom random) {
        return switch (operation) {
            case SYNC, SYNC_DIRECTORY ->
                    random.chance(stuckChance)
                            ? stuckNanos
                            : minSyncNanos + random.nextLong(maxSyncNanos - minSyncNanos + 1);
            default -> random.nextLong(callNanos + 1);
        };
    }
}
