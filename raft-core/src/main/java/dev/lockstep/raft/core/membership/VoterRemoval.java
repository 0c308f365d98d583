package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.event.Effect.ChangeRefused;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange.Action;
import dev.lockstep.raft.model.MembershipChange.Step;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps running voters from losing their votes before their successors have theirs. A new voter is
 * a learner at first, while a removal takes effect at once.
 */
record VoterRemoval(
        List<Step> steps, Membership current, ProgressTracker followers, Learners learners) {
    /** Refuses a change that adds a voter and takes the vote of a running one, or returns null. */
    @Nullable ChangeRefused refusalOfSwap(long id) {
        List<ReplicaId> running = runningVoters();
        if (running.isEmpty() || steps.stream().noneMatch(this::addsVoter)) {
            return null;
        }
        return new ChangeRefused(
                id,
                "a change cannot both add a voter and take the vote of "
                        + running.stream().map(ReplicaId::node).toList()
                        + ", which may be running. Call setVoters, or run 'lockstep members set"
                        + " NODE,... --group GROUP'. Remove a witness in a change of its own",
                running.stream().noneMatch(this::responds)); // a new leader has yet to find out
    }

    /** Delays a change that keeps no majority of the full voters until the joiners vote. */
    @Nullable ChangeRefused waitForJoiners(long id, Membership planned) {
        if (runningVoters().isEmpty() || 2 * fullVoters(planned) > fullVoters(current)) {
            return null;
        }
        List<NodeId> awaited =
                planned.joining().stream()
                        .filter(each -> !each.isWitness() && !learners.hasDiffered(each))
                        .filter(this::mayRun)
                        .map(ReplicaId::node)
                        .toList();
        return awaited.isEmpty()
                ? null
                : new ChangeRefused(
                        id,
                        "too few voters would remain until "
                                + awaited
                                + " can vote. Call setVoters, or wait for awaitVoter first",
                        true);
    }

    private boolean addsVoter(Step step) {
        ReplicaId member = current.on(step.node());
        return switch (step.action()) {
            case ADD_VOTER, JOIN -> true;
            case REPLACE -> member != null && !member.isWitness() && current.isVoter(member);
            case ADD_LEARNER, ADD_WITNESS, PROMOTE, DEMOTE, REMOVE -> false;
        };
    }

    /**
     * Returns the running voters that the change removes or demotes. Silent ones count if the
     * majority needs them, because nothing commits until they return.
     */
    private List<ReplicaId> runningVoters() {
        List<ReplicaId> leaving = votersIn(Action.REMOVE, Action.DEMOTE);
        int lost = leaving.size() + votersIn(Action.REPLACE).size();
        return 2 * lost < current.voters().size()
                ? leaving.stream().filter(this::mayRun).toList()
                : leaving;
    }

    private List<ReplicaId> votersIn(Action... actions) {
        List<NodeId> nodes =
                steps.stream()
                        .filter(step -> List.of(actions).contains(step.action()))
                        .map(Step::node)
                        .toList();
        return current.voters().stream().filter(voter -> nodes.contains(voter.node())).toList();
    }

    private boolean mayRun(ReplicaId member) {
        Progress follower = followers.of(member);
        return follower == null || !followers.isMissing(follower);
    }

    private boolean responds(ReplicaId member) {
        Progress follower = followers.of(member);
        return follower == null || followers.hasRespondedLately(follower);
    }

    private static long fullVoters(Membership members) {
        return members.voters().stream().filter(voter -> !voter.isWitness()).count();
    }
}
