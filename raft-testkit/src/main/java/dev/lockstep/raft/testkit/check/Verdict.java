package dev.lockstep.raft.testkit.check;

/**
 * Holds the result of a linearizability check.
 *
 * @param kind the conclusion
 * @param steps the number of model steps searched
 * @param explanation a readable diagnosis; empty if the history is linearizable
 */
public record Verdict(Kind kind, long steps, String explanation) {
    /** Classifies a history. */
    public enum Kind {
        LINEARIZABLE,
        /** No valid order of the operations produces the observed results. */
        VIOLATED,
        /** The search reached its step limit or its memory limit. */
        UNDECIDED
    }

    public boolean isLinearizable() {
        return kind == Kind.LINEARIZABLE;
    }
}
