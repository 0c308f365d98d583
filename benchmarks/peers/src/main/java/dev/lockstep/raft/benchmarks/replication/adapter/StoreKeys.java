package dev.lockstep.raft.benchmarks.replication.adapter;

import java.nio.ByteBuffer;

/** Scatters commands over the keys of a store. */
final class StoreKeys {
    private static final int KEY_BITS = 20;

    private StoreKeys() {}

    /** Applies Fibonacci hashing to the command's sequence number. */
    static byte[] of(ByteBuffer command) {
        long sequence = command.getLong(command.position());
        return Counter.encode((sequence * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - KEY_BITS));
    }
}
