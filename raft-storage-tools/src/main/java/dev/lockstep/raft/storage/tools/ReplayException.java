package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.spi.Command;

/** Reports that a state machine threw in a {@link Replay}. The cause is the machine's exception. */
public final class ReplayException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Command entry;

    ReplayException(String message, Command entry, Throwable cause) {
        super(message, cause);
        this.entry = entry;
    }

    /** Returns the log index of the command. */
    public long index() {
        return entry.position().index();
    }

    /** Returns the command as the state machine received it. */
    public Command entry() {
        return entry;
    }
}
