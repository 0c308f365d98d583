package dev.lockstep.raft.storage.format;

import dev.lockstep.raft.model.ReplicaId;
import java.util.UUID;
import java.util.random.RandomGenerator;

/**
 * Generates UUIDs from a given random source, so that simulations are repeatable. They have version
 * 4, or version 8 for witness incarnations.
 */
public final class Uuids {
    private static final int RANDOM = 4;

    private Uuids() {}

    public static UUID draw(RandomGenerator random) {
        return draw(random, RANDOM);
    }

    public static UUID drawForWitness(RandomGenerator random) {
        return draw(random, ReplicaId.WITNESS_VERSION);
    }

    private static UUID draw(RandomGenerator random, int version) {
        long most = random.nextLong() & 0xffff_ffff_ffff_0fffL | (long) version << 12;
        long least = random.nextLong() & 0x3fff_ffff_ffff_ffffL | 0x8000_0000_0000_0000L;
        return new UUID(most, least);
    }
}
