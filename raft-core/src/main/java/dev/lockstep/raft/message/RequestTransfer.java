package dev.lockstep.raft.message;

import dev.lockstep.raft.model.NodeId;

/**
 * Asks the leader to transfer leadership, unless it is the target. The {@link ProposalReply} says
 * that the target leads, or why it does not. The request has no term, because the sender need not
 * be a member.
 *
 * @param id the request ID, echoed in the reply
 * @param target the voter that is to lead
 * @since 0.9
 */
public record RequestTransfer(long id, NodeId target) implements Message {
    @Override
    public long term() {
        return 0;
    }
}
