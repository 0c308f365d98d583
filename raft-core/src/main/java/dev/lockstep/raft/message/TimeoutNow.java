package dev.lockstep.raft.message;

/**
 * Tells an up-to-date follower to start an election immediately, to transfer leadership (§3.10).
 *
 * @param term the leader's term
 */
public record TimeoutNow(long term) implements Message {
    public TimeoutNow {
        Terms.check(term);
    }
}
