package dev.lockstep.raft.model;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The failure of an asynchronous call: {@link NotDone} if the call had no effect, or {@link
 * OutcomeUnknown} if it may have.
 */
public abstract sealed class RaftException extends RuntimeException implements Cloneable
        permits NotDone, OutcomeUnknown {
    private static final long serialVersionUID = 1;

    private final String message;

    RaftException(String message) {
        super(message);
        this.message = message;
    }

    /** With {@code traced} false, creates a cheap, shareable exception without a stack trace. */
    RaftException(String message, boolean traced) {
        super(message, null, traced, traced);
        this.message = message;
    }

    /**
     * Finds the {@code RaftException} in a possibly wrapped failure.
     *
     * @param failure an exception from {@code join}, {@code get} or a dependent stage
     * @return the first {@code RaftException} in the chain of causes, starting with {@code failure}
     *     itself, or {@code null} if there is none
     */
    public static @Nullable RaftException in(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof RaftException known) {
                return known;
            }
        }
        return null;
    }

    /**
     * Returns whether the call may have taken effect or may still do so. If {@code false}, it is
     * safe to retry.
     */
    public final boolean mayHaveTakenEffect() {
        return this instanceof OutcomeUnknown;
    }

    /**
     * Returns a copy for a blocking method to throw. It has the same class and properties, and the
     * stack trace of the calling thread. This exception stays as it is, because several calls may
     * share it.
     */
    public final RaftException withCurrentStack() {
        RaftException copy = copy();
        StackTraceElement[] frames = new Throwable().getStackTrace();
        copy.setStackTrace(Arrays.copyOfRange(frames, Math.min(1, frames.length), frames.length));
        return copy;
    }

    /** The copy's cause is that of this exception, or else this exception itself. */
    RaftException copy() {
        try {
            return (RaftException) super.clone();
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns what happened, where, and what it means for the command. */
    @Override
    public final String getMessage() {
        return message;
    }
}
