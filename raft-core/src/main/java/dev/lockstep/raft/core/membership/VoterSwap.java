package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.MembershipChange.Action;
import dev.lockstep.raft.model.MembershipChange.Step;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One attempt at a change that takes votes away while other replicas are about to get theirs. Its
 * removals would take effect first, and could leave a single copy. The leader therefore adds the
 * change's newcomers as joining, and refuses the rest until they vote. The requester repeats the
 * change, so no leader has to remember it, and the newcomers get their votes without the requester.
 *
 * <p>A change that would leave no majority of the voters also waits for other running joiners,
 * until the requester's deadline. No change waits if it removes only a minority that does not
 * respond, or for a witness, which holds no copy.
 */
public final class VoterSwap {
    private final Membership current;
    private final Membership planned;
    private final ProgressTracker followers;
    private final Learners learners;

    /** The future full voters that this change adds, on nodes that have no other member. */
    private final List<ReplicaId> newcomers = new ArrayList<>();

    /** The future full voters that cannot be added before their predecessors have left. */
    private final List<ReplicaId> replacements = new ArrayList<>();

    /** The newcomers, and the other joiners that the change waits for. */
    private final List<ReplicaId> awaited = new ArrayList<>();

    /**
     * Examines a change.
     *
     * @param planned the membership after all steps, in which the new voters are joining
     */
    VoterSwap(
            MembershipChange change,
            Membership current,
            Membership planned,
            ProgressTracker followers,
            Learners learners) {
        this.current = current;
        this.planned = planned;
        this.followers = followers;
        this.learners = learners;
        for (ReplicaId joiner : planned.joining()) {
            if (joiner.isWitness()) {
                continue;
            }
            if (newNodes(change).contains(joiner.node())) {
                newcomers.add(joiner);
                awaited.add(joiner);
            } else if (!current.contains(joiner)) {
                replacements.add(joiner);
            } else if (mayWait(change) && !keepsMajority() && !hasFailed(joiner)) {
                awaited.add(joiner);
            }
        }
    }

    /** Returns whether a change has steps that may wait for joiners, whatever the members are. */
    public static boolean mayWait(MembershipChange change) {
        return !leavingNodes(change).isEmpty()
                && (nodes(change, Action.PROMOTE).isEmpty() || !newNodes(change).isEmpty());
    }

    /** Returns the new voters of a change that also takes votes away. */
    public static List<NodeId> newNodes(MembershipChange change) {
        return leavingNodes(change).isEmpty()
                ? List.of()
                : nodes(change, Action.ADD_VOTER, Action.JOIN);
    }

    private static List<NodeId> leavingNodes(MembershipChange change) {
        return nodes(change, Action.REMOVE, Action.DEMOTE);
    }

    private static List<NodeId> nodes(MembershipChange change, Action... actions) {
        return change.steps().stream()
                .filter(step -> List.of(actions).contains(step.action()))
                .map(Step::node)
                .toList();
    }

    /**
     * Returns the current configuration, and the earlier ones in which the same change may have
     * been attempted: since then, only the replicas that it waits for were added or promoted.
     */
    static List<Configurations.At> attempts(MembershipChange change, Configurations known) {
        return known.history()
                .takeWhile(at -> hasOnlyWaited(change, at.membership(), known.membership()))
                .toList();
    }

    private static boolean hasOnlyWaited(MembershipChange change, Membership then, Membership now) {
        long leaving =
                then.voters().stream()
                        .map(ReplicaId::node)
                        .filter(leavingNodes(change)::contains)
                        .count();
        boolean awaitsJoiners = 2 * leaving >= then.voters().size();
        Predicate<ReplicaId> isAsExpected =
                each ->
                        newNodes(change).contains(each.node())
                                || (awaitsJoiners && then.joining().contains(each))
                                || (then.contains(each)
                                        && then.voters().contains(each)
                                                == now.voters().contains(each)
                                        && then.joining().contains(each)
                                                == now.joining().contains(each));
        return then.replicas().stream().allMatch(now::contains)
                && now.voters().containsAll(then.voters())
                && now.replicas().stream().allMatch(isAsExpected);
    }

    /** Returns the steps that earlier attempts have left. A leader of 0.8 adds plain learners. */
    static List<Step> stepsLeft(MembershipChange change, List<Configurations.At> attempts) {
        List<NodeId> added =
                attempts.stream()
                        .flatMap(at -> at.membership().joining().stream())
                        .map(ReplicaId::node)
                        .toList();
        List<Step> left = new ArrayList<>();
        for (Step step : change.steps()) {
            if (!newNodes(change).contains(step.node())) {
                left.add(step);
            } else if (!added.contains(step.node())) {
                left.add(new Step(Action.ADD_VOTER, step.node()));
            }
        }
        return left;
    }

    /**
     * Returns whether a running voter would lose its vote before a new one has got its own. Silent
     * voters that the majority needs count as running, because nothing commits until they return.
     */
    boolean isNeeded() {
        return !(awaited.isEmpty() && replacements.isEmpty())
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
        return replacements.isEmpty() || isMajority(planned.voters().size() + awaited.size())
                ? null
                : "too few voters would remain until "
                        + replacements
                        + " have caught up; replace them first, wait for their votes, and then"
                        + " remove the others";
    }

    private boolean isMajority(long voters) {
        return 2 * voters > current.voters().size();
    }

    /** Returns whether the change may be made now, although its joiners may have no votes yet. */
    boolean mayProceed(boolean isAtDeadline) {
        return awaited.isEmpty()
                || (isAtDeadline
                        && (newcomers.isEmpty() || keepsMajority())
                        && newcomers.stream().noneMatch(this::hasFailed));
    }

    private boolean hasFailed(ReplicaId joiner) {
        return learners.hasDiffered(joiner) || isHalted(joiner);
    }

    /** A halted replica is silent, and its host may have exited. */
    private boolean isHalted(ReplicaId joiner) {
        Progress learner = current.contains(joiner) ? followers.of(joiner) : null;
        return learner != null && !followers.hasRespondedLately(learner);
    }

    /** Returns the current membership with all newcomers as joining. */
    Membership prepared() {
        return new Membership(
                current.voters(),
                List.of(),
                withNewcomers(current.learners()),
                withNewcomers(current.joining()));
    }

    private List<ReplicaId> withNewcomers(List<ReplicaId> replicas) {
        return Stream.concat(replicas.stream(), newcomers.stream()).distinct().toList();
    }

    /** Describes the wait for a requester whose deadline passes. */
    String describeWait() {
        return awaited.stream()
                        .map(each -> "learner " + each + " " + describeWait(each))
                        .collect(Collectors.joining("; "))
                + ". The new voters were added as learners, and get their votes once they are"
                + " ready. Keep the present voters until then, and repeat the call";
    }

    private String describeWait(ReplicaId joiner) {
        PromotionWait wait = learners.reasonToWait(joiner);
        if (isHalted(joiner)) {
            return "does not respond, so check whether it has halted";
        }
        return wait == null ? "is about to get its vote" : wait.description();
    }
}
