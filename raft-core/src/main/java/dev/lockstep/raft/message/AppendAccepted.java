package dev.lockstep.raft.message;

/**
 * Acknowledges that the sender has persisted the leader's log up to {@code match}.
 *
 * @param term the leader's term
 * @param match the last index covered by the acknowledged message, even if the sender's log is
 *     longer
 * @param stalledMillis how long the sender's state machine has been stalled or behind in applying,
 *     or 0. The acknowledgement itself shows that its disk works
 */
public record AppendAccepted(long term, long match, long stalledMillis) implements Message {
    public AppendAccepted {
        Terms.check(term);
        Terms.checkIndex("match", match);
        Terms.checkIndex("stalledMillis", stalledMillis);
    }

    /** Creates an acknowledgement from a replica that is not stalled. */
    public AppendAccepted(long term, long match) {
        this(term, match, 0);
    }
}
