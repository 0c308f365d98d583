package dev.lockstep.raft.model;

/**
 * Signals that a command's session ended while the command was being retried. The last attempt had
 * no effect, but an earlier one may have. Open a new session to continue; proposing the same
 * command there may apply it twice.
 */
public final class SessionExpired extends OutcomeUnknown {
    private static final long serialVersionUID = 1;

    /** Creates an exception with a detail message. */
    public SessionExpired(String message) {
        super(message);
    }
}
