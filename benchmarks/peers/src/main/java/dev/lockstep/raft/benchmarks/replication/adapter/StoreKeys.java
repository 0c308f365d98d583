package dev.lockstep.raft.benchmarks.replication.adapter;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;

/**
 * Chooses each command's key. The first commands write every key once, and later ones draw their
 * keys at random. A key depends only on the command, so all replicas and systems agree on it.
 */
record StoreKeys(int count) {
    /** The first commands, whose keys a skewed load repeats. The count is a multiple of it. */
    static final int SCATTERED = 1 << 20;

    /** Odd, so that it visits every key, and near the golden section, so that it scatters them. */
    private static final long STRIDE = 648_055;

    byte[] of(ByteBuffer command) {
        return of(command.getLong(command.position()));
    }

    /** Returns the key for a command's sequence number, which starts at 1. */
    byte[] of(long sequence) {
        int spacing = count / SCATTERED;
        if (sequence <= SCATTERED) {
            return Counter.encode(sequence * STRIDE % SCATTERED * spacing);
        }
        if (sequence <= count) { // the gaps are filled in order, which is several times as fast
            long gap = sequence - SCATTERED - 1;
            return Counter.encode(gap + gap / (spacing - 1) + 1);
        }
        return Counter.encode(new SplittableRandom(sequence).nextInt(count));
    }
}
