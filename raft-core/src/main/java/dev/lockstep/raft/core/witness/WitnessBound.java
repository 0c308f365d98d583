package dev.lockstep.raft.core.witness;

import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Requires fewer witnesses than full voters. The full voters alone are then a majority, and while
 * they are healthy each commit has as many full copies as without witnesses. The numbers may be
 * equal while a joining voter catches up, so that a lost one can be replaced. A majority of
 * witnesses could block the election of every replica that has the state.
 */
public final class WitnessBound {
    private WitnessBound() {}

    /**
     * Returns why this set of voters is invalid, or null.
     *
     * @param joining the learners that will become voters
     */
    public static @Nullable String refusal(List<ReplicaId> voters, List<ReplicaId> joining) {
        List<ReplicaId> all = new ArrayList<>(voters);
        all.addAll(joining);
        int witnesses = Membership.witnesses(all);
        if (witnesses > 0 && 2 * witnesses >= all.size()) {
            return tooMany(
                    all,
                    witnesses,
                    "there must be fewer witnesses than full voters, otherwise every "
                            + "commit depends on a witness; remove witnesses in the same "
                            + "change, or add full voters first");
        }
        int now = Membership.witnesses(voters);
        if (2 * now > voters.size()) {
            return tooMany(
                    voters,
                    now,
                    "the witnesses would be a majority by themselves until the new "
                            + "voters have caught up; replace fewer full voters at a time");
        }
        return null;
    }

    private static String tooMany(List<ReplicaId> voters, int witnesses, String why) {
        return "of the voters "
                + voters
                + " "
                + witnesses
                + " would be witnesses and "
                + (voters.size() - witnesses)
                + " full: "
                + why;
    }
}
