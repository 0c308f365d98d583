package dev.lockstep.raft.admin.api;

import java.util.List;

/**
 * The learners that cannot get a vote yet, in the groups that a node leads.
 *
 * @param node the node that responded
 * @param waits the learners. One that only lags is listed if it is joining as a voter, or if one
 *     group was selected
 */
public record Promotions(String node, List<Wait> waits) {
    /** The route that serves the waits. The parameter {@code group} selects one group. */
    public static final String PATH = "/v1/promotions";

    /**
     * The reason why one learner has no vote.
     *
     * @param group the group's name
     * @param node the learner
     * @param reason the name of a {@code PromotionWait}; later releases may add more
     * @param detail the reason in words, which name the learner
     */
    public record Wait(String group, String node, String reason, String detail) {}
}
