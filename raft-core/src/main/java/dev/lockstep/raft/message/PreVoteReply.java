package dev.lockstep.raft.message;

import dev.lockstep.raft.model.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * Replies to a {@link RequestPreVote}. It does not bind the sender's vote.
 *
 * @param term the requested term if granted, otherwise the sender's term
 * @param granted whether the sender would grant its vote
 * @param leader on a refusal, the leader that the sender is in contact with, if any; otherwise
 *     {@code null}
 * @param leaderHasQuorum whether that leader reported recent contact with a quorum, in which case
 *     no election is needed
 */
public record PreVoteReply(
        long term, boolean granted, @Nullable NodeId leader, boolean leaderHasQuorum)
        implements Message {
    /** Creates a reply without a leader hint. */
    public PreVoteReply(long term, boolean granted) {
        this(term, granted, null, false);
    }
}
