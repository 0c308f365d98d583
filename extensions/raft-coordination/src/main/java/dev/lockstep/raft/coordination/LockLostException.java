package dev.lockstep.raft.coordination;

/**
 * Signals that a thread lost a lock before unlocking it, so another holder may have run meanwhile.
 */
public final class LockLostException extends IllegalMonitorStateException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with a detail message. */
    public LockLostException(String message) {
        super(message);
    }
}
