package dev.lockstep.raft.admin.cluster;

import dev.lockstep.raft.admin.api.Members;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The facts about a replica that decide availability. It has no indexes, so that thousands of
 * groups share a few values.
 *
 * @param healthy whether the replica is ready, follows or is a leader, and can store entries
 * @param members the latest configuration, with index 0
 * @param caughtUp on a leader, the other members that keep up with it
 * @param responsive those of {@code caughtUp} that have just responded and report no stall
 * @param halted whether its state machine has failed, so that it neither votes nor stores entries
 * @param unconfirmed whether it has diverged, or has just opened and may yet turn out to have
 */
public record ReplicaState(
        long term,
        @Nullable String leader,
        boolean healthy,
        @Nullable Members members,
        boolean runsOnWitness,
        Set<String> caughtUp,
        Set<String> responsive,
        boolean halted,
        boolean unconfirmed) {
    public ReplicaState {
        Objects.requireNonNull(caughtUp, "caughtUp");
        Objects.requireNonNull(responsive, "responsive");
    }

    /** Returns the current and outgoing voters. */
    Set<String> voters() {
        Set<String> voters = new TreeSet<>();
        if (members != null) {
            voters.addAll(members.voters());
            voters.addAll(members.outgoing());
        }
        return voters;
    }

    List<String> learners() {
        return members == null ? List.of() : members.learners();
    }
}
