package dev.lockstep.raft.message;

import dev.lockstep.raft.model.Payload;

/**
 * Asks the leader to run a query for a replica whose state awaits its comparison. The {@link
 * ProposalReply} has the response and its index. The request has no term, because it changes
 * nothing.
 *
 * @param id the request ID, echoed in the reply
 * @param atLeastIndex the index that must be applied first
 * @param query the query
 * @since 0.11
 */
public record ForwardRead(long id, long atLeastIndex, Payload query) implements Message {
    @Override
    public long term() {
        return 0;
    }
}
