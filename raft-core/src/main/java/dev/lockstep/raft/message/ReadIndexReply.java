package dev.lockstep.raft.message;

/**
 * Replies to a {@link RequestReadIndex}.
 *
 * @param term the leader's term
 * @param id the request ID
 * @param granted whether the sender confirmed its leadership; if not, the requester retries
 * @param index the committed index that the requester must apply before reading; 0 if not granted
 */
public record ReadIndexReply(long term, long id, boolean granted, long index) implements Message {
    public ReadIndexReply {
        Terms.check(term);
        Terms.checkIndex("index", index);
    }
}
