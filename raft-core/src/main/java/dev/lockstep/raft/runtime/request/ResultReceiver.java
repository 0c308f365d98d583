package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.runtime.result.ResultAccount;

/** The caller or peer that waits for a result, as the memory budget sees it. Thread-safe. */
public interface ResultReceiver {
    /** Returns the account for a result that is passed between the host's threads. */
    ResultAccount account();

    /** See {@link ResultAccount#hasRoom}. */
    default boolean hasRoom(long expectedBytes) {
        return account().hasRoom(expectedBytes);
    }

    /** See {@link ResultAccount#isOverdrawn}. */
    default boolean isOverdrawn() {
        return account().isOverdrawn();
    }

    /** Returns the failure of a command whose result cannot be kept. */
    static OutcomeUnknown dropped(long index, long bytes) {
        return new OutcomeUnknown(
                "the command was applied at index "
                        + index
                        + ", but its result of "
                        + bytes
                        + " bytes was dropped, because earlier results that wait for a slow client,"
                        + " peer or callback executor exceed its share of the memory budget");
    }
}
