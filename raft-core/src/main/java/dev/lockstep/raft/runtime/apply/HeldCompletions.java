package dev.lockstep.raft.runtime.apply;

import java.util.ArrayList;
import java.util.List;

/**
 * Holds the completions of proposals until a durable state machine has committed their commands, so
 * that a later query sees their effects. Confined to the apply queue.
 */
final class HeldCompletions {
    /** The state machine commits within a batch once this much of results waits for it. */
    private static final long MAX_RESULT_BYTES = 1 << 20;

    private final List<Runnable> completions = new ArrayList<>();
    private long resultBytes;

    void add(Runnable completion) {
        completions.add(completion);
    }

    /** Counts a result that stays in memory until the commit. */
    void count(int bytes) {
        resultBytes += bytes;
    }

    boolean isFull() {
        return resultBytes >= MAX_RESULT_BYTES;
    }

    /** Runs the completions, in the order of their entries. */
    void committed() {
        completions.forEach(Runnable::run);
        completions.clear();
        resultBytes = 0;
    }
}
