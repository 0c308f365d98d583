package dev.lockstep.raft.benchmarks.replication.load;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;

/** Commands whose first eight bytes are unique in this process. Thread-safe. */
public final class Payloads {
    private static final AtomicLong SEQUENCE = new AtomicLong();

    /** Large enough that a block of a compressed log rarely holds the same bytes twice. */
    private static final int OFFSETS = 1 << 20;

    private static final int POOL_BYTES = OFFSETS + Load.MAX_BYTES;

    /** Incompressible commands. */
    public static final Payloads RANDOM = new Payloads(randomPool());

    private final byte[] pool;

    private Payloads(byte[] pool) {
        this.pool = pool;
    }

    private static byte[] randomPool() {
        byte[] pool = new byte[POOL_BYTES];
        new Random(1).nextBytes(pool);
        return pool;
    }

    /** Returns commands that are pieces of JSON, and so compress like it. */
    public static Payloads json() {
        return Json.PAYLOADS;
    }

    /** Loaded at its first use, so that it adds nothing to a node's start. */
    private static final class Json {
        static final Payloads PAYLOADS = new Payloads(orders());

        private static byte[] orders() {
            Random random = new Random(1);
            StringBuilder text = new StringBuilder();
            while (text.length() < POOL_BYTES) {
                text.append("{\"Order\":{\"id\":\"")
                        .append(Long.toHexString(random.nextLong()))
                        .append("\",\"customer\":")
                        .append(random.nextInt(1_000_000))
                        .append(",\"state\":\"")
                        .append(random.nextBoolean() ? "OPEN" : "SHIPPED")
                        .append("\",\"quantity\":")
                        .append(random.nextInt(20))
                        .append(",\"priceCents\":")
                        .append(random.nextInt(100_000))
                        .append("}}");
            }
            return text.toString().getBytes(StandardCharsets.UTF_8);
        }
    }

    /** Returns the first eight bytes of one of the commands so far. */
    public static long randomEarlierSequence() {
        return 1 + ThreadLocalRandom.current().nextLong(SEQUENCE.get());
    }

    public byte[] next(int bytes) {
        long sequence = SEQUENCE.incrementAndGet();
        int offset = Math.floorMod(sequence * bytes, OFFSETS);
        byte[] command = Arrays.copyOfRange(pool, offset, offset + bytes);
        ByteBuffer.wrap(command).putLong(sequence);
        return command;
    }

    /** Returns a command that repeats the first eight bytes, and so the key, of an early one. */
    public byte[] nextSkewed(int bytes) {
        return ByteBuffer.wrap(next(bytes)).putLong(Zipf.next(ThreadLocalRandom.current())).array();
    }
}
