package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/**
 * Receives a proposal's outcome on behalf of a local future or the replica that forwarded it. The
 * first outcome wins.
 */
public interface Completion {
    /**
     * Reports that the command was applied. Called on an apply thread or the completion loop, or on
     * the core loop for an urgent command that was forwarded.
     */
    void done(long index, Payload result);

    /** Reports that the command has not taken effect and never will. */
    void notDone(NotDone cause);

    void unknown(OutcomeUnknown cause);

    /** Reports a retry after an attempt that may have taken effect. Called before the outcome. */
    default void retried() {}

    /** Returns whether the caller has stopped waiting, so that no further attempt may be made. */
    default boolean isAbandoned() {
        return false;
    }

    /** Returns the receiver whose share of memory the result counts towards, if there is one. */
    default @Nullable ResultReceiver receiver() {
        return null;
    }

    /** Returns the local client's call that gets the outcome, if there is one. */
    default @Nullable ProposalCall<?> call() {
        return null;
    }

    /** Reports which host threads the proposal needs from now on. */
    default void routed(PendingCall.Route route) {}
}
