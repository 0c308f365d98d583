package dev.lockstep.raft.message;

/**
 * Replies to a {@link RequestVote}. Sent once the voter's term and vote are durable.
 *
 * @param term the voter's term
 * @param granted whether the sender voted for the receiver in that term
 */
public record VoteReply(long term, boolean granted) implements Message {
    public VoteReply {
        Terms.check(term);
    }
}
