package dev.lockstep.raft.message;

/**
 * Replies to a {@link Heartbeat}. It acknowledges no entries.
 *
 * @param term the sender's term, which is the leader's or a later one
 * @param round the heartbeat's round; 0, which confirms nothing, if the heartbeat had a stale term
 * @param promiseNanos how long after receiving the heartbeat the sender will not vote, even for
 *     itself, except in a leadership transfer; 0 for no lease promise
 * @param stalledMillis how long the sender's disk or state machine has been stalled or behind in
 *     applying (at least an election timeout while it restores or catches up), or 0
 * @param priority the sender's election priority, from 0 to 100. A learner reports 0 while its
 *     promotion must wait for a comparison of its state
 */
public record HeartbeatReply(
        long term, long round, long promiseNanos, long stalledMillis, int priority)
        implements Message {
    public HeartbeatReply {
        Terms.check(term);
        Terms.checkIndex("stalledMillis", stalledMillis);
        if (promiseNanos < 0) {
            throw new IllegalArgumentException(
                    "promiseNanos must not be negative: " + promiseNanos);
        }
    }

    /** Creates a reply without a lease promise. */
    public HeartbeatReply(long term, long round) {
        this(term, round, 0);
    }

    /** Creates a reply from a replica that is not stalled and has the highest priority. */
    public HeartbeatReply(long term, long round, long promiseNanos) {
        this(term, round, promiseNanos, 0, 100);
    }
}
