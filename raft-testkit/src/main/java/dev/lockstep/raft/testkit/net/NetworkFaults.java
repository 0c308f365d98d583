package dev.lockstep.raft.testkit.net;

/**
 * Describes a network's latency and faults. Probabilities range from 0 to 1 and apply to each
 * message.
 *
 * @param minLatencyNanos the minimum latency
 * @param maxLatencyNanos the maximum latency in the absence of faults
 * @param dropChance the probability that a message is lost
 * @param duplicateChance the probability that a message arrives twice
 * @param reorderChance the probability that a message is delayed and may be overtaken; other
 *     messages on the same link and lane arrive in order
 * @param maxReorderNanos the maximum extra delay of a reordered message
 * @param outlivesConnections whether a message may arrive after its connection has closed, even
 *     across restarts; TCP never does this, but Raft must tolerate it
 * @param trimChance the probability that an append arrives with only a prefix of its entries,
 *     possibly empty; another version may batch differently, so correctness must not depend on
 *     batch sizes
 */
public record NetworkFaults(
        long minLatencyNanos,
        long maxLatencyNanos,
        double dropChance,
        double duplicateChance,
        double reorderChance,
        long maxReorderNanos,
        boolean outlivesConnections,
        double trimChance) {
    /** A local network without faults. */
    public static final NetworkFaults NONE =
            new NetworkFaults(50_000, 500_000, 0, 0, 0, 1, false, 0);
}
