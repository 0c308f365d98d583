package dev.lockstep.raft.core.history;

import java.util.UUID;

/**
 * Tells from two UUIDs whether one history was recovered from the other within a cluster. Each such
 * recovery adds one to the first 48 bits of the UUID, so the relation is transitive and needs no
 * field in the bootstrap record. Two random UUIDs are related with a probability of 2^-39.
 */
public final class Lineage {
    private static final int RANDOM_BITS = 16;
    private static final long MAX_RECOVERIES = 256;

    /** The XOR of the halves of a restored history's UUID: "RESTORED" in ASCII. */
    private static final long RESTORED = 0x524553544f524544L;

    private Lineage() {}

    /** Returns the first half of the UUID of a history that is recovered from the given one. */
    public static long next(UUID history, long random) {
        return ((generation(history) + 1) << RANDOM_BITS) | (random >>> (Long.SIZE - RANDOM_BITS));
    }

    /** Returns the UUID of a successor that starts from a backup instead of a survivor. */
    public static UUID restored(UUID history, long random) {
        long firstHalf = next(history, random);
        return new UUID(firstHalf, firstHalf ^ RESTORED);
    }

    static boolean isRestored(UUID history) {
        return (history.getMostSignificantBits() ^ history.getLeastSignificantBits()) == RESTORED;
    }

    /** Returns whether {@code later} was recovered from {@code earlier}, in one or more steps. */
    public static boolean succeeds(UUID later, UUID earlier) {
        long steps = (generation(later) - generation(earlier)) & (-1L >>> RANDOM_BITS);
        return steps >= 1 && steps <= MAX_RECOVERIES;
    }

    private static long generation(UUID history) {
        return history.getMostSignificantBits() >>> RANDOM_BITS;
    }
}
