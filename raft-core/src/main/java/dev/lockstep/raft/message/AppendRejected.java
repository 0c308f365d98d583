package dev.lockstep.raft.message;

import dev.lockstep.raft.model.LogPosition;

/**
 * Rejects an {@link AppendEntries} whose term is stale or whose previous entry is not in the
 * sender's log.
 *
 * @param term the sender's term
 * @param previous the previous index of the rejected message
 * @param hint the sender's last position at or before {@code previous} whose term is at most that
 *     of the rejected position. The logs may match there, but not after it
 */
public record AppendRejected(long term, long previous, LogPosition hint) implements Message {
    public AppendRejected {
        Terms.check(term);
        Terms.checkIndex("previous", previous);
    }
}
