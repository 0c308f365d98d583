package dev.lockstep.raft.message;

/**
 * Asks the leader for an index at which a read on the sender is linearizable (§6.4).
 *
 * @param term the sender's term
 * @param id the request ID, echoed in the reply
 * @param byLease whether a leader with a lease may reply without contacting a quorum
 */
public record RequestReadIndex(long term, long id, boolean byLease) implements Message {
    public RequestReadIndex {
        Terms.check(term);
    }

    /** Creates a request that a quorum must confirm. */
    public RequestReadIndex(long term, long id) {
        this(term, id, false);
    }
}
