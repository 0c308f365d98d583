package dev.lockstep.examples.kv.value;

import dev.lockstep.raft.model.Payload;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A common subsequence of two values.
 *
 * @param matches the runs that are contiguous in both values, last run first
 */
public record CommonSubsequence(Payload bytes, List<Match> matches) {
    /** Bounds the time for which one comparison occupies the state machine. */
    private static final long MAX_CELLS = 1L << 26;

    /** A run of equal bytes. */
    public record Match(int firstStart, int secondStart, int length) {}

    /** Returns the longest common subsequence, or nothing if the values are too long. */
    public static Optional<CommonSubsequence> longest(Payload first, Payload second) {
        if ((long) first.size() * second.size() > MAX_CELLS) {
            return Optional.empty();
        }
        int words = (second.size() + Long.SIZE - 1) / Long.SIZE;
        long[] table = table(first, second, words);
        byte[] common = new byte[Math.min(first.size(), second.size())];
        int start = common.length;
        List<Match> matches = new ArrayList<>();
        int i = first.size();
        int j = second.size();
        while (i > 0 && j > 0) {
            int length = 0;
            while (i > 0 && j > 0 && first.byteAt(i - 1) == second.byteAt(j - 1)) {
                i--;
                j--;
                length++;
                common[--start] = first.byteAt(i);
            }
            if (length > 0) {
                matches.add(new Match(i, j, length));
            } else if ((table[i * words + (j - 1) / Long.SIZE] & (1L << (j - 1))) == 0) {
                i--;
            } else {
                j--; // also on a tie, which gives the same subsequence as Redis
            }
        }
        return Optional.of(new CommonSubsequence(Payload.wrap(common).from(start), matches));
    }

    /**
     * Computes the dynamic programming table with one bit per cell, 64 cells at a time. Bit j of
     * row i is clear if byte j of the second value lengthens the subsequence shared with the first
     * i bytes of the first value.
     */
    private static long[] table(Payload first, Payload second, int words) {
        long[][] positions = new long[256][];
        long[] table = new long[(first.size() + 1) * words];
        Arrays.fill(table, 0, words, -1L);
        for (int i = 0; i < first.size(); i++) {
            int symbol = first.byteAt(i) & 0xff;
            if (positions[symbol] == null) {
                positions[symbol] = new long[words];
            }
        }
        for (int j = 0; j < second.size(); j++) {
            long[] bits = positions[second.byteAt(j) & 0xff];
            if (bits != null) {
                bits[j / Long.SIZE] |= 1L << j;
            }
        }
        for (int i = 0; i < first.size(); i++) {
            long[] equal = positions[first.byteAt(i) & 0xff];
            long carry = 0;
            for (int word = 0; word < words; word++) {
                long above = table[i * words + word];
                long matched = above & equal[word];
                long sum = above + matched + carry;
                carry = (matched | (above & ~sum)) >>> 63;
                table[(i + 1) * words + word] = sum | (above & ~matched);
            }
        }
        return table;
    }
}
