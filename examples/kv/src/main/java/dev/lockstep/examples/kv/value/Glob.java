package dev.lockstep.examples.kv.value;

import dev.lockstep.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/**
 * Matches the patterns of KEYS and SCAN: {@code *}, {@code ?}, {@code [abc]}, {@code [^a]}, {@code
 * [a-z]} and backslash escapes.
 *
 * <p>Matching starts by interpreting the pattern, which needs no setup but can cost pattern length
 * times text length. Once that has cost as much as compiling would, a {@link GlobAutomaton} takes
 * over. Not thread-safe.
 */
public final class Glob {
    static final int BYTE_VALUES = 256;

    private final Payload pattern;
    private @Nullable GlobAutomaton automaton;
    private long steps;

    public Glob(Payload pattern) {
        this.pattern = pattern;
    }

    /** Returns the work of all matches so far, in steps of a few instructions each. */
    public long steps() {
        return steps + (automaton == null ? 0 : automaton.steps());
    }

    public boolean matches(Payload text) {
        if (automaton != null) {
            return automaton.matches(text);
        }
        long compileSteps = (long) BYTE_VALUES * pattern.size();
        int p = 0;
        int t = 0;
        int afterStar = -1;
        int starTook = 0;
        while (t < text.size()) {
            if (steps > compileSteps) {
                steps += compileSteps;
                automaton = compile();
                return automaton.matches(text);
            }
            int next = p < pattern.size() ? afterOne(p) : p + 1;
            steps += next - p;
            if (p < pattern.size() && at(p) == '*') {
                afterStar = ++p;
                starTook = t;
            } else if (p < pattern.size() && matchesOne(p, text.byteAt(t) & 0xff)) {
                p = next;
                t++;
            } else if (afterStar >= 0) {
                // Only the last star backtracks: it can consume anything that an earlier one could.
                p = afterStar;
                t = ++starTook;
            } else {
                return false;
            }
        }
        while (p < pattern.size() && at(p) == '*') {
            p++;
            steps++;
        }
        return p == pattern.size();
    }

    GlobAutomaton compile() {
        int tokens = 0;
        for (int p = 0; p < pattern.size(); p = afterOne(p)) {
            tokens += at(p) == '*' ? 0 : 1;
        }
        GlobAutomaton compiled = new GlobAutomaton(tokens);
        int token = 0;
        for (int p = 0; p < pattern.size(); p = afterOne(p)) {
            if (at(p) == '*') {
                compiled.addStarBefore(token);
                continue;
            }
            for (int c = 0; c < BYTE_VALUES; c++) {
                if (matchesOne(p, c)) {
                    compiled.accept(token, c);
                }
            }
            token++;
        }
        return compiled;
    }

    private int at(int place) {
        return pattern.byteAt(place) & 0xff;
    }

    private boolean matchesOne(int p, int c) {
        return switch (at(p)) {
            case '?' -> true;
            case '[' -> matchesClass(p + 1, c);
            case '\\' -> p + 1 < pattern.size() ? at(p + 1) == c : c == '\\';
            default -> at(p) == c;
        };
    }

    private boolean matchesClass(int begin, int c) {
        int p = begin;
        boolean negated = p < pattern.size() && at(p) == '^';
        if (negated) {
            p++;
        }
        boolean found = false;
        while (p < pattern.size() && at(p) != ']') {
            if (at(p) == '\\' && p + 1 < pattern.size()) {
                p++;
                found |= at(p) == c;
            } else if (p + 2 < pattern.size() && at(p + 1) == '-') {
                int low = Math.min(at(p), at(p + 2));
                int high = Math.max(at(p), at(p + 2));
                found |= low <= c && c <= high;
                p += 2;
            } else {
                found |= at(p) == c;
            }
            p++;
        }
        return found != negated;
    }

    /**
     * Returns the position after the single-byte matcher at {@code p}. An unclosed class extends to
     * the end of the pattern.
     */
    private int afterOne(int p) {
        if (at(p) == '\\') {
            return Math.min(p + 2, pattern.size());
        }
        if (at(p) != '[') {
            return p + 1;
        }
        int end = p + 1;
        if (end < pattern.size() && at(end) == '^') {
            end++;
        }
        while (end < pattern.size() && at(end) != ']') {
            if (at(end) == '\\') {
                end++;
            } else if (end + 2 < pattern.size() && at(end + 1) == '-') {
                end += 2;
            }
            end++;
        }
        return Math.min(end + 1, pattern.size());
    }
}
