package dev.lockstep.raft.message;

/**
 * Asserts leadership and asks the receiver to confirm it.
 *
 * @param term the leader's term
 * @param commit the leader's commit index, capped at the receiver's match index
 * @param round the leader's heartbeat round, echoed in the reply (§6.4)
 * @param cutOff whether the leader has not heard from a quorum for half an election timeout. If so,
 *     this heartbeat is no reason to refuse vote requests
 */
public record Heartbeat(long term, long commit, long round, boolean cutOff) implements Message {
    public Heartbeat {
        Terms.check(term);
        Terms.checkIndex("commit", commit);
    }

    /** Creates a heartbeat from a leader that is in contact with a quorum. */
    public Heartbeat(long term, long commit, long round) {
        this(term, commit, round, false);
    }
}
