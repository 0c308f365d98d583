package dev.lockstep.raft.benchmarks.replication.adapter;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;

/**
 * Chooses each command's key. The first commands write every key once, and later ones draw their
 * keys at random. A key depends only on the command, so all replicas and systems agree on it.
 */
public final class StoreKeys {
    /** The number of keys, and of the commands that fill a store. */
    public static final int COUNT = 1 << 20;

    /** Odd, so that it visits every key, and near the golden section, so that it scatters them. */
    private static final long FILLING_STRIDE = 648_055;

    private StoreKeys() {}

    static byte[] of(ByteBuffer command) {
        return of(command.getLong(command.position()));
    }

    /** Returns the key for a command's sequence number, which starts at 1. */
    static byte[] of(long sequence) {
        return Counter.encode(
                sequence <= COUNT
                        ? sequence * FILLING_STRIDE % COUNT
                        : new SplittableRandom(sequence).nextInt(COUNT));
    }
}
