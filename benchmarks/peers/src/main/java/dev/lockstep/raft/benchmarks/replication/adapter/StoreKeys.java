package dev.lockstep.raft.benchmarks.replication.adapter;

import java.nio.ByteBuffer;

/** Scatters commands over the keys of a store. */
public final class StoreKeys {
    private static final int KEY_BITS = 20;

    /** After this many commands, every key has been written. */
    public static final long FILLING_COMMANDS = 1_346_269; // the next Fibonacci number

    private StoreKeys() {}

    static byte[] of(ByteBuffer command) {
        return of(command.getLong(command.position()));
    }

    /** Applies Fibonacci hashing to a command's sequence number. */
    static byte[] of(long sequence) {
        return Counter.encode((sequence * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - KEY_BITS));
    }
}
