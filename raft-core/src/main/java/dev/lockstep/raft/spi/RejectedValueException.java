package dev.lockstep.raft.spi;

import org.jspecify.annotations.Nullable;

/**
 * Reports that data has a codec's {@linkplain DescribedFormat format}, but that the application's
 * code, such as a record's constructor, rejects the value. A codec throws it or makes it a cause.
 * The check of a store then does not attribute the failure to a change of the format.
 */
public final class RejectedValueException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    /** Creates the exception, with what the application's code threw. */
    public RejectedValueException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
