package dev.lockstep.raft.coordination.state.data;

import dev.lockstep.raft.coordination.state.structure.Wire;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;

/**
 * Identifies a token bucket. The bounds keep twice {@code capacity * periodMillis} within a long.
 */
public record RateLimit(String name, int capacity, int refill, long periodMillis) {
    private static final int MAX_TOKENS = 1_000_000_000;
    private static final Duration MAX_PERIOD = Duration.ofDays(31);

    public RateLimit {
        Wire.checkName(name);
        checkRange("capacity", capacity, MAX_TOKENS);
        checkRange("refill", refill, MAX_TOKENS);
        checkPeriod(Duration.ofMillis(periodMillis));
    }

    /** Returns a valid period in milliseconds. */
    public static long checkPeriod(Duration period) {
        if (period.isNegative()
                || period.isZero()
                || period.compareTo(MAX_PERIOD) > 0
                || period.toNanos() % 1_000_000 != 0) {
            throw new IllegalArgumentException(
                    "period must be whole milliseconds from 1 ms to 31 days, but is " + period);
        }
        return period.toMillis();
    }

    public int checkTokens(int tokens) {
        return checkRange("tokens", tokens, capacity);
    }

    private static int checkRange(String what, int value, int max) {
        if (value < 1 || value > max) {
            throw new IllegalArgumentException(
                    what + " must be from 1 to " + max + ", but is " + value);
        }
        return value;
    }

    void write(DataOutputStream out) throws IOException {
        out.writeUTF(name);
        out.writeInt(capacity);
        out.writeInt(refill);
        out.writeLong(periodMillis);
    }

    static RateLimit read(DataInputStream in) throws IOException {
        return new RateLimit(in.readUTF(), in.readInt(), in.readInt(), in.readLong());
    }
}
