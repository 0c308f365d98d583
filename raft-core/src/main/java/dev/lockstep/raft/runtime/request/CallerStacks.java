package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.RaftException;
import java.util.concurrent.CompletionException;

/**
 * Makes the failure of a blocking call show its caller. The failure was created on a loop, whose
 * stack trace says nothing about the call.
 */
public final class CallerStacks {
    private CallerStacks() {}

    /** Returns an exception of the same class for the calling thread to throw. */
    public static RuntimeException atCaller(RuntimeException failure) {
        if (failure instanceof RaftException known) {
            return known.withCurrentStack();
        }
        Class<?> type = failure.getClass();
        if (type == CompletionException.class && failure.getCause() != null) {
            return new CompletionException(failure.getMessage(), failure.getCause());
        }
        if (type == IllegalArgumentException.class) {
            return new IllegalArgumentException(failure.getMessage(), failure);
        }
        if (type == IllegalStateException.class) {
            return new IllegalStateException(failure.getMessage(), failure);
        }
        // Other classes cannot be copied. One that calls share must not grow with each of them.
        if (failure.getSuppressed().length == 0) {
            failure.addSuppressed(new Exception("the caller that waited"));
        }
        return failure;
    }
}
