package dev.lockstep.raft.harness.history;

import dev.lockstep.raft.testkit.check.Operation.Outcome;

/**
 * Describes how a request ended.
 *
 * @param outcome whether the request took effect
 * @param value the result if the outcome is OK, and otherwise the error
 */
public record Response(Outcome outcome, String value) {
    /** Returns the response to a request that took effect exactly once. */
    public static Response ok(String value) {
        return new Response(Outcome.OK, value);
    }

    /** Returns the response to a request that had no effect and never will. */
    public static Response failed(String error) {
        return new Response(Outcome.FAILED, error);
    }

    /** Returns the response to a request that may take effect at any time, as after a timeout. */
    public static Response unknown(String error) {
        return new Response(Outcome.UNKNOWN, error);
    }

    /** Returns whether the request is known to have taken effect. */
    public boolean isOk() {
        return outcome == Outcome.OK;
    }

    @Override
    public String toString() {
        return isOk() ? '"' + value + '"' : outcome + " (" + value + ")";
    }
}
