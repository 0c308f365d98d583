package dev.lockstep.raft.storage.tools;

import java.io.IOException;

/**
 * Signals that a command was refused. The message gives the operator the reason and the next step.
 */
final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String why) {
        super(why);
    }
}
