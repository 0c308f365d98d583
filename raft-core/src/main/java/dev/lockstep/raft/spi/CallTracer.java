package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.GroupId;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Records an application's calls as spans, on the caller's side. {@code raft-metrics-micrometer}
 * has an implementation. All methods must be thread-safe, and must neither block nor throw.
 */
public interface CallTracer {
    /** Records nothing. */
    CallTracer NONE = (group, operation, name) -> Span.NONE;

    /**
     * Starts a span under the current thread's context.
     *
     * @param operation the kind of call, such as {@code propose}, {@code read} or {@code acquire}
     * @param name the name of the lock or semaphore, if any
     */
    Span start(GroupId group, String operation, @Nullable String name);

    /**
     * Captures the current thread's context, and returns an executor that runs tasks inline in it.
     */
    default Executor captureContext() {
        return Runnable::run;
    }

    /** One call. Only the first attempt to end it counts. */
    interface Span {
        /** Records nothing. */
        Span NONE = failure -> {};

        /** Ends a call, which has succeeded if the failure is null. */
        void end(@Nullable Throwable failure);

        /** Ends an acquisition whose time to wait has run out. */
        default void endNotAcquired() {
            end(null);
        }
    }
}
