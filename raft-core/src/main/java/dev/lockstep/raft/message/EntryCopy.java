package dev.lockstep.raft.message;

import dev.lockstep.raft.model.Entry;

/**
 * Replies to a {@link FetchEntry}.
 *
 * @param entry the entry with the requested term and index, committed or not
 */
public record EntryCopy(Entry entry) implements Message {
    @Override
    public long term() {
        return 0;
    }
}
