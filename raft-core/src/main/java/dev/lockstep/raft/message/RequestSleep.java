package dev.lockstep.raft.message;

import dev.lockstep.raft.model.LogPosition;

/**
 * Asks an up-to-date follower of an idle group to become quiescent, so that it expects no
 * heartbeats until the group is used again. The reply is a {@link SleepReply}.
 *
 * @param term the leader's term
 * @param last the leader's last entry, which is committed and known to be durable on the receiver
 * @param attempt the leader's attempt number, echoed in the reply
 */
public record RequestSleep(long term, LogPosition last, long attempt) implements Message {
    public RequestSleep {
        Terms.check(term);
        Terms.checkIndex("attempt", attempt);
    }
}
