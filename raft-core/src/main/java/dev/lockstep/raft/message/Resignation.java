package dev.lockstep.raft.message;

/**
 * Announces that the leader has stepped down, for example because it lost its quorum or its disk
 * failed. Its followers stop refusing vote requests on its behalf.
 *
 * @param term the term in which the sender was leader
 */
public record Resignation(long term) implements Message {
    public Resignation {
        Terms.check(term);
    }
}
