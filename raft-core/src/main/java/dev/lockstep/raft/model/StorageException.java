package dev.lockstep.raft.model;

import java.io.IOException;

/**
 * Signals that a file, directory or disk is unusable. The {@link #fault} gives the reason and the
 * remedy.
 */
public final class StorageException extends IOException {
    private static final long serialVersionUID = 1;

    private final Fault.Code code;
    private final String explanation;

    /** Creates an exception for a fault. */
    public StorageException(Fault fault) {
        super(fault.toString());
        this.code = fault.code();
        this.explanation = fault.message();
    }

    /** Creates an exception for a fault, with a cause. */
    public StorageException(Fault fault, Throwable cause) {
        super(fault.toString(), cause);
        this.code = fault.code();
        this.explanation = fault.message();
    }

    /** Returns the fault. */
    public Fault fault() {
        return new Fault(code, explanation);
    }
}
