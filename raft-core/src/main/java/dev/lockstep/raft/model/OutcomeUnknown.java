package dev.lockstep.raft.model;

/**
 * Signals that a command may have taken effect, may still do so, or never will. Typically the
 * leader changed or the timeout expired before this host learned the outcome.
 *
 * <p>A retry may apply the command twice. Retry only if the command is idempotent, or with the same
 * session and sequence number.
 */
public non-sealed class OutcomeUnknown extends RaftException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with a detail message. */
    public OutcomeUnknown(String message) {
        // Many messages quote the refusal of a later attempt, or of the calls that were not sent.
        super(String.valueOf(message).replace("; nothing was done", ""));
    }
}
