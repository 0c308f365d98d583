package dev.lockstep.raft.message;

/**
 * States that the receiver of a {@link HostQuestion} is believed to lead a group.
 *
 * @param group the group's key
 * @param term the term of that leadership
 */
public record LeaderClaim(long group, long term) {
    public LeaderClaim {
        Terms.check(term);
    }
}
