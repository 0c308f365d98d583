package dev.lockstep.raft.model;

/**
 * Signals that a command was kept out of the log because some member's release may not support it.
 * Unlike an invalid command, it can succeed once every member is upgraded. Lockstep does not retry
 * it for the caller, because a deploy can take long. The reason is {@code REFUSED}.
 *
 * <p>A state machine with its own version check can throw this exception from its validation.
 */
public final class HeldBack extends NotDone {
    private static final long serialVersionUID = 1;

    /** Creates an exception whose message says what the command waits for. */
    public HeldBack(String message) {
        super(Reason.REFUSED, true, message);
    }
}
