package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.MembershipChange.Action;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One attempt at a change that adds voters and takes the vote from others. A new voter starts as a
 * learner, so the removals would take effect first, and could leave a single copy. The leader
 * therefore adds the newcomers as learners, and refuses the change until it can promote and remove
 * together. The requester repeats the change, so no leader has to remember it.
 *
 * <p>The change does not wait if it removes only a minority that does not respond, or for a
 * witness, which holds no copy.
 */
public final class VoterSwap {
    private final Membership current;
    private final Membership planned;
    private final ProgressTracker followers;
    private final Learners learners;

    /** The future full voters on nodes that have no other member. */
    private final List<ReplicaId> newcomers = new ArrayList<>();

    /** The future full voters that cannot be added before their predecessors have left. */
    private final List<ReplicaId> replacements = new ArrayList<>();

    /**
     * Examines a change.
     *
     * @param planned the membership after all steps, in which the new voters are joining
     */
    VoterSwap(
            Membership current, Membership planned, ProgressTracker followers, Learners learners) {
        this.current = current;
        this.planned = planned;
        this.followers = followers;
        this.learners = learners;
        for (ReplicaId joiner : planned.joining()) {
            if (!joiner.isWitness() && !current.joining().contains(joiner)) {
                (replacesMember(joiner) ? replacements : newcomers).add(joiner);
            }
        }
    }

    /** Returns whether a change has the steps of a swap, whatever the members are. */
    public static boolean isRequested(MembershipChange change) {
        return !newNodes(change).isEmpty()
                && change.steps().stream()
                        .map(MembershipChange.Step::action)
                        .anyMatch(action -> action == Action.REMOVE || action == Action.DEMOTE);
    }

    private static List<NodeId> newNodes(MembershipChange change) {
        return change.steps().stream()
                .filter(step -> step.action() == Action.ADD_VOTER || step.action() == Action.JOIN)
                .map(MembershipChange.Step::node)
                .toList();
    }

    /** Returns the steps to take. A swap's earlier attempt may have added its learners. */
    static List<MembershipChange.Step> stepsOf(MembershipChange change) {
        if (!isRequested(change)) {
            return change.steps();
        }
        return change.steps().stream()
                .map(
                        step ->
                                step.action() == Action.JOIN
                                        ? new MembershipChange.Step(Action.ADD_VOTER, step.node())
                                        : step)
                .toList();
    }

    /** Returns whether a membership differs from an earlier one only by a swap's learners. */
    static boolean isPrepared(MembershipChange change, Membership earlier, Membership now) {
        List<ReplicaId> others = new ArrayList<>(now.learners());
        others.removeIf(each -> newNodes(change).contains(each.node()) && !earlier.contains(each));
        return isRequested(change)
                && now.voters().equals(earlier.voters())
                && now.outgoing().equals(earlier.outgoing())
                && now.joining().equals(earlier.joining())
                && others.equals(earlier.learners());
    }

    private boolean replacesMember(ReplicaId replica) {
        ReplicaId member = current.on(replica.node());
        return member != null && !member.equals(replica);
    }

    /**
     * Returns whether a running voter would lose its vote before a new one has got its own. Silent
     * voters that the majority needs count as running, because nothing commits until they return.
     */
    boolean isNeeded() {
        return !(newcomers.isEmpty() && replacements.isEmpty())
                && current.voters().stream()
                        .filter(voter -> !planned.voters().contains(voter))
                        .filter(voter -> !isReplaced(voter))
                        .map(followers::of)
                        .anyMatch(
                                follower ->
                                        follower == null
                                                || !followers.isMissing(follower)
                                                || !keepsMajority());
    }

    private boolean keepsMajority() {
        return isMajority(current.voters().stream().filter(planned.voters()::contains).count());
    }

    private boolean isReplaced(ReplicaId voter) {
        ReplicaId next = planned.on(voter.node());
        return next != null && !next.equals(voter);
    }

    /** Returns why waiting cannot help, or null. */
    @Nullable String refusal() {
        for (ReplicaId newcomer : newcomers) {
            if (learners.reasonToWait(newcomer) == PromotionWait.DIFFERS) {
                return "learner " + newcomer + " " + PromotionWait.DIFFERS.description();
            }
        }
        return replacements.isEmpty() || isMajority(planned.voters().size() + newcomers.size())
                ? null
                : "too few voters would remain until "
                        + replacements
                        + " have caught up; replace them first, wait for their votes, and then"
                        + " remove the others";
    }

    private boolean isMajority(long voters) {
        return 2 * voters > current.voters().size();
    }

    /** Returns whether all newcomers may vote now, and has the others compared. */
    boolean isReady() {
        return newcomers.stream().filter(this::mayVote).toList().equals(newcomers);
    }

    private boolean mayVote(ReplicaId newcomer) {
        return current.contains(newcomer) && learners.request(newcomer, false) == null;
    }

    /** Returns whether a requester at its deadline may leave the other newcomers joining. */
    boolean mayProceedEarly() {
        return keepsMajority() && newcomers.stream().noneMatch(this::hasFailed);
    }

    private boolean hasFailed(ReplicaId newcomer) {
        return learners.hasDiffered(newcomer) || isHalted(newcomer);
    }

    /** A halted replica is silent, and its host may have exited. */
    private boolean isHalted(ReplicaId newcomer) {
        Progress learner = current.contains(newcomer) ? followers.of(newcomer) : null;
        return learner != null && !followers.hasRespondedLately(learner);
    }

    /** Returns the planned membership, in which the newcomers that are ready vote. */
    Membership target() {
        List<ReplicaId> ready = newcomers.stream().filter(this::mayVote).toList();
        Predicate<ReplicaId> waits = each -> !ready.contains(each);
        List<ReplicaId> voters = new ArrayList<>(planned.voters());
        voters.addAll(ready);
        return new Membership(
                voters,
                List.of(),
                planned.learners().stream().filter(waits).toList(),
                planned.joining().stream().filter(waits).toList());
    }

    /** Returns the current membership with all newcomers as learners that are not promoted. */
    Membership prepared() {
        List<ReplicaId> all = new ArrayList<>(current.learners());
        newcomers.stream().filter(each -> !current.contains(each)).forEach(all::add);
        return new Membership(current.voters(), List.of(), all, current.joining());
    }

    /** Describes the wait for a requester whose deadline passes. */
    String describeWait() {
        return newcomers.stream()
                        .filter(each -> !mayVote(each))
                        .map(each -> "learner " + each + " " + describeWait(each))
                        .collect(Collectors.joining("; "))
                + ". The new voters were added as learners, and go on catching up. Keep the present"
                + " voters, and repeat the same call once the learners are ready";
    }

    private String describeWait(ReplicaId newcomer) {
        PromotionWait wait = learners.reasonToWait(newcomer);
        if (isHalted(newcomer) || wait == null) {
            return "does not respond, so check whether it has halted";
        }
        return wait.description();
    }
}
