package dev.lockstep.raft.quorum;

import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Counts the votes of one round. Each voter counts once, and only in the configured incarnation.
 */
public final class VoteTally {
    /** The state of a round. */
    public enum Result {
        WON,
        /** A quorum is no longer possible. */
        LOST,
        PENDING
    }

    private final Membership membership;
    private final TreeMap<ReplicaId, Boolean> votes = new TreeMap<>();

    public VoteTally(Membership membership) {
        this.membership = membership;
    }

    /** Records a voter's first response; ignores duplicates and non-voters. */
    public void record(ReplicaId voter, boolean granted) {
        if (membership.isVoter(voter)) {
            votes.putIfAbsent(voter, granted);
        }
    }

    public boolean hasRefusal() {
        return votes.containsValue(false);
    }

    /** Returns whether a quorum is possible if only voters on the given hosts still respond. */
    public boolean canWinWith(Predicate<NodeId> hosts) {
        VoteTally best = new VoteTally(membership);
        best.votes.putAll(votes);
        for (ReplicaId replica : membership.replicas()) {
            best.record(replica, hosts.test(replica.node()));
        }
        return best.result() == Result.WON;
    }

    public Result result() {
        Result incoming = resultIn(membership.voters());
        if (!membership.isJoint()) {
            return incoming;
        }
        Result outgoing = resultIn(membership.outgoing());
        if (incoming == Result.LOST || outgoing == Result.LOST) {
            return Result.LOST;
        }
        return incoming == Result.WON && outgoing == Result.WON ? Result.WON : Result.PENDING;
    }

    private Result resultIn(List<ReplicaId> voters) {
        int granted = 0;
        int refused = 0;
        for (ReplicaId voter : voters) {
            @Nullable Boolean vote = votes.get(voter);
            if (vote != null) {
                if (vote) {
                    granted++;
                } else {
                    refused++;
                }
            }
        }
        int quorum = voters.size() / 2 + 1;
        if (granted >= quorum) {
            return Result.WON;
        }
        return refused > voters.size() - quorum ? Result.LOST : Result.PENDING;
    }
}
