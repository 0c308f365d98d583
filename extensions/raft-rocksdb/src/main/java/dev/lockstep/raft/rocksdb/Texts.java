package dev.lockstep.raft.rocksdb;

import java.util.ArrayList;
import java.util.List;

/**
 * Packs texts into one, each as {@code LENGTH:TEXT} and a line feed. The length counts UTF-16
 * units. Stores and recordings hold this format, so it must never change.
 */
final class Texts {
    private Texts() {}

    static String join(List<String> texts) {
        StringBuilder joined = new StringBuilder();
        texts.forEach(text -> joined.append(text.length()).append(':').append(text).append('\n'));
        return joined.toString();
    }

    /** Reverses {@link #join}, and throws {@link IllegalArgumentException} for other input. */
    static List<String> split(String joined) {
        List<String> texts = new ArrayList<>();
        try {
            for (int at = 0; at < joined.length(); ) {
                int start = joined.indexOf(':', at) + 1;
                int end = start + Integer.parseInt(joined, at, start - 1, 10);
                texts.add(joined.substring(start, end));
                at = end + 1;
            }
        } catch (IndexOutOfBoundsException | NumberFormatException e) {
            throw new IllegalArgumentException("not a description of a RocksStateMachine", e);
        }
        return texts;
    }
}
