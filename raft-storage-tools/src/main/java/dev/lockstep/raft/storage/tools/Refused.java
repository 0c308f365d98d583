package dev.lockstep.raft.storage.tools;

import java.io.IOException;

/**
 * Signals that a command was refused. The message gives the operator the reason and the next step.
 */
final class Refused extends IOException {
    private static final long serialVersionUID = 1;

    Refused(String why) {
        super(why);
    }
}
