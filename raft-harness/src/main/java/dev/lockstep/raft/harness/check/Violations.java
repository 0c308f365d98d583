package dev.lockstep.raft.harness.check;

import java.util.ArrayList;
import java.util.List;

/** Counts violations and keeps the first few messages. */
final class Violations {
    private static final int KEPT = 10;

    private final List<String> kept = new ArrayList<>();
    private long count;

    void add(String violation) {
        count++;
        if (kept.size() < KEPT) {
            kept.add(violation);
        }
    }

    /** Throws an {@link AssertionError} if any violation was recorded. */
    void throwIfAny() {
        if (count > 0) {
            throw new AssertionError(count + " violations:\n" + String.join("\n", kept));
        }
    }
}
