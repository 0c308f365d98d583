package dev.lockstep.raft.spi;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;

/**
 * Signals that a {@link DurableStateMachine} lacks disk space, has lost nothing, and accepts the
 * same call again. The replica then waits for space instead of halting. Do not throw it if a failed
 * write or fsync has left the store's contents unknown.
 */
public final class StoreFullException extends IOException {
    private static final long serialVersionUID = 1;

    /** A file system refuses a write with a few blocks left. */
    private static final long FULL_BELOW_BYTES = 64 << 10;

    /**
     * Creates an exception.
     *
     * @param message the file and the operating system's error
     */
    public StoreFullException(String message) {
        super(message);
    }

    /** Creates an exception with a cause. */
    public StoreFullException(String message, Throwable cause) {
        super(message, cause);
    }

    /**
     * Converts the error of a write that can be repeated, if its cause is a full disk. Call it
     * before deleting what was written.
     *
     * @param directory an existing directory on the volume
     * @return an exception of this class, or else the given one
     */
    public static IOException ifFull(Path directory, IOException error) {
        String message = String.valueOf(error.getMessage());
        // The operating system's text may be translated.
        boolean isGeneral =
                error.getClass() == IOException.class
                        || error.getClass() == FileSystemException.class;
        boolean isFull =
                message.contains("No space left on device")
                        || (directory.toFile().getTotalSpace() > 0
                                && directory.toFile().getUsableSpace() < FULL_BELOW_BYTES);
        return isGeneral && isFull
                ? new StoreFullException(directory + ": " + message, error)
                : error;
    }
}
