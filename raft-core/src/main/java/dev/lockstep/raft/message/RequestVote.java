package dev.lockstep.raft.message;

import dev.lockstep.raft.model.LogPosition;

/**
 * Requests a vote (§3.4). Sent once the candidate's term, vote and log are durable.
 *
 * @param term the candidate's term
 * @param last the position of the candidate's last entry
 * @param transfer whether the leader requested this election, so that contact with that leader is
 *     no reason to refuse it (§4.2.3)
 */
public record RequestVote(long term, LogPosition last, boolean transfer) implements Message {
    public RequestVote {
        Terms.check(term);
    }

    /** Creates a request for an election that is not a leadership transfer. */
    public RequestVote(long term, LogPosition last) {
        this(term, last, false);
    }
}
