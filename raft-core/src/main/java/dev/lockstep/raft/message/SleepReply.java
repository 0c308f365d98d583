package dev.lockstep.raft.message;

/**
 * Replies to a {@link RequestSleep}, or announces that the sender has woken.
 *
 * @param term the sender's term, which is the leader's or a later one
 * @param attempt the request's attempt number, or 0 if unsolicited
 * @param asleep whether the sender is quiescent and needs no heartbeats
 */
public record SleepReply(long term, long attempt, boolean asleep) implements Message {
    public SleepReply {
        Terms.check(term);
        Terms.checkIndex("attempt", attempt);
    }
}
