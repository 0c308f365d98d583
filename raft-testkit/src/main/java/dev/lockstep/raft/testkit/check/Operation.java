package dev.lockstep.raft.testkit.check;

import org.jspecify.annotations.Nullable;

/**
 * Describes one client operation in a history.
 *
 * @param client the client, which runs one operation at a time
 * @param input the request
 * @param output the result; {@code null} unless the outcome is {@link Outcome#OK}
 * @param outcome how the operation ended
 * @param invoked the invocation's position among all invocations and returns
 * @param returned the return's position, or {@link #NEVER} if the outcome is unknown
 * @param invokedNanos the invocation time, for display only
 * @param returnedNanos the completion time for any outcome, for display only
 */
public record Operation<I, O>(
        int client,
        I input,
        @Nullable O output,
        Outcome outcome,
        long invoked,
        long returned,
        long invokedNanos,
        long returnedNanos) {
    /**
     * The return position of an operation with an unknown outcome, which may take effect at any
     * later time.
     */
    public static final long NEVER = Long.MAX_VALUE;

    /** Classifies how an operation ended. */
    public enum Outcome {
        /** The operation took effect exactly once, between its invocation and its return. */
        OK,
        /** The operation had no effect and never will. */
        FAILED,
        /** The operation may take effect at any time after its invocation, or never. */
        UNKNOWN
    }

    @Override
    public String toString() {
        return "client "
                + client
                + " ["
                + invokedNanos / 1_000
                + "us, "
                + returnedNanos / 1_000
                + "us] "
                + input
                + " -> "
                + (outcome == Outcome.OK ? output : outcome);
    }
}
