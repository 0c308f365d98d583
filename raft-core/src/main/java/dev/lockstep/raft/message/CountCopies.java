package dev.lockstep.raft.message;

/**
 * Asks the leader how many other members have persisted its log up to an index. The {@link
 * ProposalReply} holds the count as a long, or says that the receiver is not the leader, so this
 * request can also locate the leader. It has no term, because it changes nothing and can be
 * repeated.
 *
 * @param id the request ID, echoed in the reply
 * @param index an index that the sender knows to be committed, or {@link Long#MAX_VALUE} to ask any
 *     member whether the sender has been removed
 */
public record CountCopies(long id, long index) implements Message {
    public CountCopies {
        Terms.checkIndex("index", index);
    }

    @Override
    public long term() {
        return 0;
    }
}
