package dev.lockstep.examples.kv.value;

import dev.lockstep.raft.model.Payload;
import java.util.Arrays;

/**
 * A compiled {@link Glob} that reads each byte of a text at most once (the Shift-And algorithm).
 *
 * <p>A token is a part of the pattern that matches one byte. State {@code i} means that {@code i}
 * tokens have matched, and a star lets its state stay active. The active states are a bit set, so
 * one step advances 64 of them.
 */
final class GlobAutomaton {
    private final int tokens;
    private final int words;

    /** For each byte value, the states whose next token accepts it. */
    private final long[] accepting;

    private final long[] stars;
    private final long[] active;
    private int lastStar = -1;
    private long steps;

    GlobAutomaton(int tokens) {
        this.tokens = tokens;
        words = tokens / Long.SIZE + 1;
        accepting = new long[Glob.BYTE_VALUES * words];
        stars = new long[words];
        active = new long[words];
    }

    void accept(int token, int byteValue) {
        accepting[byteValue * words + token / Long.SIZE] |= 1L << token;
    }

    /** Adds a star before a token, or at the end. Stars must be added in order. */
    void addStarBefore(int token) {
        stars[token / Long.SIZE] |= 1L << token;
        lastStar = token;
    }

    long steps() {
        return steps;
    }

    boolean matches(Payload text) {
        if (text.size() < tokens) {
            return false;
        }
        activateOnly(0);
        int low = 0;
        int high = 0;
        boolean inSuffix = lastStar < 0;
        for (int t = 0; t < text.size(); t++) {
            if (!inSuffix && isActive(lastStar)) {
                // The tokens after the last star can match only the end of the text.
                inSuffix = true;
                activateOnly(lastStar);
                t = Math.max(t, text.size() - (tokens - lastStar));
                if (t == text.size()) {
                    break;
                }
            }
            int row = (text.byteAt(t) & 0xff) * words;
            long carry = 0;
            long any = 0;
            steps += high - low + 1;
            for (int word = low; word <= high; word++) {
                long advancing = active[word] & accepting[row + word];
                long staying = active[word] & stars[word];
                active[word] = (advancing << 1) | carry | staying;
                any |= active[word];
                carry = advancing >>> (Long.SIZE - 1);
                if (staying != 0) {
                    low = word; // a star can consume anything that the states before it could
                }
            }
            if (carry != 0) {
                active[++high] = carry;
            } else if (any == 0) {
                return false;
            }
        }
        return isActive(tokens);
    }

    private void activateOnly(int state) {
        Arrays.fill(active, 0);
        active[state / Long.SIZE] = 1L << state;
    }

    private boolean isActive(int state) {
        return (active[state / Long.SIZE] & (1L << state)) != 0;
    }
}
