package dev.lockstep.raft.benchmarks.replication.load;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;

/** Incompressible commands whose first eight bytes are unique in this process. Thread-safe. */
public final class Payloads {
    private static final AtomicLong SEQUENCE = new AtomicLong();

    /** Large enough that a block of a compressed log rarely holds the same bytes twice. */
    private static final int OFFSETS = 1 << 20;

    private static final byte[] POOL = new byte[OFFSETS + Load.MAX_BYTES];

    static {
        new Random(1).nextBytes(POOL);
    }

    private Payloads() {}

    /** Returns the first eight bytes of one of the commands so far. */
    public static long randomEarlierSequence() {
        return 1 + ThreadLocalRandom.current().nextLong(SEQUENCE.get());
    }

    public static byte[] next(int bytes) {
        long sequence = SEQUENCE.incrementAndGet();
        int offset = Math.floorMod(sequence * bytes, OFFSETS);
        byte[] command = Arrays.copyOfRange(POOL, offset, offset + bytes);
        ByteBuffer.wrap(command).putLong(sequence);
        return command;
    }

    /** Returns a command that repeats the first eight bytes, and so the key, of an early one. */
    public static byte[] nextSkewed(int bytes) {
        return ByteBuffer.wrap(next(bytes)).putLong(Zipf.next(ThreadLocalRandom.current())).array();
    }
}
