package dev.lockstep.raft.storage.tools;

import org.jspecify.annotations.Nullable;

/**
 * The first difference between two {@linkplain Replay#firstDifference replays}.
 *
 * @param kind what differs
 * @param earliestIndex the first index at which the difference can have arisen. It equals {@code
 *     index} if the entry is known
 * @param index the index at which the difference was seen
 * @param step the command at {@code index} in the first replay, if the difference arose there
 * @param description what differs, with the path and both values, or excerpts of both snapshots
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public record ReplayDifference<C, R>(
        Kind kind,
        long earliestIndex,
        long index,
        @Nullable ReplayStep<C, R> step,
        String description) {
    /** What differs. */
    public enum Kind {
        /** The log entries: one is uncommitted, or the replicas have different histories. */
        ENTRY,
        /** The result or the events of a command. */
        RESULT,
        /** The states after the same commands. */
        STATE,
        /**
         * A stored snapshot, diverged state or copied store, and the replayed state: the replay
         * does not repeat what a host did.
         */
        SNAPSHOT,
        /** The earliest states that both replicas can reach, so the cause is not retained. */
        BEFORE_LOG
    }

    @Override
    public String toString() {
        return kind
                + (earliestIndex == index ? " at index " : " from index " + earliestIndex + " to ")
                + index
                + (step == null ? "" : ", command " + step.describeCommand())
                + ": "
                + description;
    }
}
