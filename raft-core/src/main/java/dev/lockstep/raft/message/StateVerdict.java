package dev.lockstep.raft.message;

import dev.lockstep.raft.model.StateHash;

/**
 * Tells a replica that its state hash differs from that of a majority of the full voters. The
 * receiver checks the claim against its own hash before acting on it.
 *
 * @param term the leader's term
 * @param part the first component that differs
 * @param agreed the majority's hash
 */
public record StateVerdict(long term, StateHash.Part part, StateHash agreed) implements Message {
    public StateVerdict {
        Terms.check(term);
        if (!part.isIn(agreed)) {
            throw new IllegalArgumentException(part + " is missing from state hash " + agreed);
        }
    }
}
