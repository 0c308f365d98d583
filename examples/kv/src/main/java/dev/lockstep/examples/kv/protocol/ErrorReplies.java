package dev.lockstep.examples.kv.protocol;

import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import java.util.concurrent.CompletionException;

/** Maps failed proposals and reads to Redis errors. The example's README lists the error codes. */
public final class ErrorReplies {
    private ErrorReplies() {}

    /** Unwraps a {@link CompletionException}. */
    public static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null
                ? failure.getCause()
                : failure;
    }

    public static String of(Throwable failure) {
        Throwable cause = cause(failure);
        if (cause instanceof OutcomeUnknown) {
            return "OUTCOMEUNKNOWN the command may or may not have taken effect: "
                    + LogText.reason(cause);
        }
        if (cause instanceof NotDone notDone) {
            return prefix(notDone.reason()) + " nothing was done: " + notDone.getMessage();
        }
        return "OUTCOMEUNKNOWN internal error: " + cause;
    }

    private static String prefix(NotDone.Reason reason) {
        return switch (reason) {
            case NO_LEADER, BEHIND, CLOSED, HALTED -> "CLUSTERDOWN";
            case OVERLOADED -> "OVERLOADED";
            case DISK_FULL -> "DISKFULL";
            case REFUSED, OVERWRITTEN -> "TRYAGAIN";
            case TOO_LARGE,
                    QUERY_FAILED,
                    SNAPSHOT_FAILED,
                    SESSION_EXPIRED,
                    SESSION_FULL,
                    TOO_MANY_SESSIONS,
                    WITNESS ->
                    "ERR";
        };
    }
}
