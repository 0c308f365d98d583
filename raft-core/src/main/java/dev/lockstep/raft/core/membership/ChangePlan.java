package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.witness.WitnessBound;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Computes the membership that a change produces, or the reason to refuse it. The starting
 * membership is not joint, so each node has at most one member.
 */
final class ChangePlan {
    private final Membership current;
    private final Function<NodeId, @Nullable ReplicaId> outsiders;
    private final Function<NodeId, @Nullable ReplicaId> known;
    private final Function<ReplicaId, @Nullable PromotionWait> waits;
    private final List<ReplicaId> voters;
    private final List<ReplicaId> learners;
    private final List<ReplicaId> joining;
    private @Nullable NodeId lacking;

    /**
     * Creates a plan with no steps applied.
     *
     * @param outsiders the non-member recently heard from on a node
     * @param known the non-member last heard from on a node, however long ago
     * @param waits why a learner is not ready to vote, or null
     */
    ChangePlan(
            Membership current,
            Function<NodeId, @Nullable ReplicaId> outsiders,
            Function<NodeId, @Nullable ReplicaId> known,
            Function<ReplicaId, @Nullable PromotionWait> waits) {
        this.current = current;
        this.outsiders = outsiders;
        this.known = known;
        this.waits = waits;
        voters = new ArrayList<>(current.voters());
        learners = new ArrayList<>(current.learners());
        joining = new ArrayList<>(current.joining());
    }

    /** Applies all steps and returns the reason to refuse the change, or null if it is valid. */
    @Nullable String refusal(List<MembershipChange.Step> steps) {
        for (MembershipChange.Step step : steps) {
            String refusal = take(step);
            if (refusal != null) {
                return refusal;
            }
        }
        if (voters.isEmpty()) {
            return "the change would leave no voters";
        }
        if (voters.stream().noneMatch(current.voters()::contains)) {
            return "none of the current voters "
                    + current.voters()
                    + " would remain; keep one of them and remove it in a second change";
        }
        return WitnessBound.refusal(voters, joining);
    }

    /** Returns the joining node for whose missing replica the change was refused, or null. */
    @Nullable NodeId lacking() {
        return lacking;
    }

    /**
     * Returns whether a caught-up joiner may be promoted now; a witness waits for enough full
     * voters.
     */
    boolean mayVote(ReplicaId joiner) {
        return !joiner.isWitness() || WitnessBound.refusal(voters, List.of(joiner)) == null;
    }

    /** Returns the resulting membership. */
    Membership target() {
        return new Membership(voters, List.of(), learners, joining);
    }

    /** Makes a caught-up learner a voter. */
    void promote(ReplicaId learner) {
        learners.remove(learner);
        joining.remove(learner);
        voters.add(learner);
    }

    private @Nullable String take(MembershipChange.Step step) {
        ReplicaId member = current.on(step.node());
        return switch (step.action()) {
            case ADD_LEARNER -> member == null ? join(step.node(), false, false) : isMember(member);
            case JOIN -> member == null ? join(step.node(), true, false) : isMember(member);
            case ADD_VOTER -> addVoter(step.node(), member);
            case ADD_WITNESS -> addWitness(step.node(), member);
            case PROMOTE -> promote(step.node(), member);
            case DEMOTE -> demote(step.node(), member);
            case REMOVE -> member == null ? step.node() + " is not a member" : remove(member);
            case REPLACE -> replace(step.node(), member);
        };
    }

    private @Nullable String addVoter(NodeId node, @Nullable ReplicaId member) {
        if (member == null) {
            return join(node, true, false);
        }
        if (voters.contains(member) || joining.contains(member)) {
            return isMember(member);
        }
        joining.add(member);
        return null;
    }

    private @Nullable String addWitness(NodeId node, @Nullable ReplicaId member) {
        if (member == null) {
            return join(node, true, true);
        }
        return member.isWitness() ? isMember(member) : otherKind(member, true);
    }

    private @Nullable String promote(NodeId node, @Nullable ReplicaId member) {
        if (member == null || !learners.contains(member)) {
            return node + " is not a learner";
        }
        PromotionWait wait = waits.apply(member);
        if (wait != null) {
            return "learner "
                    + member
                    + switch (wait) {
                        case CATCHING_UP ->
                                " has not caught up with the log and would delay commits as a voter;"
                                        + " add it as a voter instead, and it is promoted once it has"
                                        + " caught up";
                        case COMPARING ->
                                " has yet to restore its state or to compare it with the voters'; add it as a"
                                        + " voter instead, and wait for awaitVoter";
                        case DIFFERS -> " " + wait.description();
                    };
        }
        promote(member);
        return null;
    }

    private @Nullable String demote(NodeId node, @Nullable ReplicaId member) {
        if (member == null || !voters.contains(member)) {
            return node + " is not a voter";
        }
        if (member.isWitness()) {
            return member
                    + " is a witness, which has no state and cannot be a learner; remove it instead";
        }
        voters.remove(member);
        learners.add(member);
        return null;
    }

    private @Nullable String remove(ReplicaId member) {
        voters.remove(member);
        learners.remove(member);
        joining.remove(member);
        return null;
    }

    private @Nullable String replace(NodeId node, @Nullable ReplicaId member) {
        if (member == null) {
            return node + " is not a member, so there is nothing to replace";
        }
        boolean voter = voters.contains(member) || joining.contains(member);
        remove(member);
        return join(node, voter, member.isWitness());
    }

    private @Nullable String join(NodeId node, boolean asVoter, boolean asWitness) {
        ReplicaId newcomer = outsiders.apply(node);
        if (newcomer == null) {
            lacking = node;
            return "no new replica on "
                    + node
                    + " has contacted the leader: its host must be running and have this group"
                    + " open, and either it or a member must know the other's address; the leader"
                    + " is querying it now, so try again once that host runs";
        }
        if (newcomer.isWitness() != asWitness) {
            return otherKind(newcomer, asWitness);
        }
        learners.add(newcomer);
        if (asVoter) {
            joining.add(newcomer);
        }
        return null;
    }

    /** The kind of a replica is fixed when its files are created. */
    private static String otherKind(ReplicaId replica, boolean wantedWitness) {
        String full = "a full replica";
        String witness = "a witness";
        return replica
                + " is "
                + (wantedWitness ? full : witness)
                + " and cannot become "
                + (wantedWitness ? witness : full)
                + ": remove it if it is a member, empty its directory, open the group there as "
                + (wantedWitness ? witness : full)
                + ", and add the new replica";
    }

    /**
     * A node with a new directory is a different replica. Treating it as the old member would count
     * votes and entries that are lost.
     */
    private String isMember(ReplicaId member) {
        ReplicaId other = known.apply(member.node());
        return other == null
                ? member + ChangeRefusal.ALREADY_MEMBER
                : member.node()
                        + " is a member as "
                        + member
                        + " but now runs with a new directory as "
                        + other
                        + ": replace it";
    }
}
