package dev.lockstep.raft.message;

import dev.lockstep.raft.model.MembershipChange;

/**
 * Forwards a membership change to the leader. The {@link ProposalReply} holds the encoded
 * membership and its configuration index. The request has no term, because the sender may not be a
 * member yet.
 *
 * @param id the request ID, echoed in the reply. Its sign bit makes a promotion wait for its
 *     comparison
 * @param change the requested change
 */
public record RequestChange(long id, MembershipChange change) implements Message {
    @Override
    public long term() {
        return 0;
    }
}
