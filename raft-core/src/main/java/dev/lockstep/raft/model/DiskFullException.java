package dev.lockstep.raft.model;

import java.io.IOException;

/**
 * Signals that a write was refused because the disk is full, over quota or read-only. The refusal
 * came before any sync, so the data is known not to be stored and the write can be retried when
 * space is available. A failed fsync is never reported with this exception.
 */
public final class DiskFullException extends IOException {
    private static final long serialVersionUID = 1;

    /**
     * Creates an exception.
     *
     * @param message the file and the operating system's error
     */
    public DiskFullException(String message) {
        super(message);
    }

    /** Creates an exception with a cause. */
    public DiskFullException(String message, Throwable cause) {
        super(message, cause);
    }
}
