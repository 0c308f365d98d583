package dev.lockstep.raft.message;

import dev.lockstep.raft.model.LogPosition;

/**
 * Requests a copy of an entry that is corrupt on the sender's disk. The request has no term,
 * because entries with the same term and index are identical on all replicas (§3.5).
 *
 * @param position the position of the corrupt entry
 */
public record FetchEntry(LogPosition position) implements Message {
    @Override
    public long term() {
        return 0;
    }
}
