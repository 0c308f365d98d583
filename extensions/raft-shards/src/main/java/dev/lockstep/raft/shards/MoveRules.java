package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.ReplicaId;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses a leader's next step towards a goal, from the group's committed members alone. No step
 * depends on an earlier one, so a move needs no recovery after a crash or a change of plan.
 *
 * <p>A voter leaves only in exchange for a learner that has caught up and been compared, or once
 * all wanted voters have. The one exception is a voter whose host has a new replica, because its
 * data is gone.
 */
final class MoveRules {
    /**
     * A group's wanted members.
     *
     * @param shard its number, or -1 for the directory
     * @param learners further nodes that may be members, without a vote
     * @param leader the preferred leader, if any
     */
    record Goal(
            int shard,
            Layout layout,
            List<NodeId> voters,
            Collection<NodeId> learners,
            @Nullable NodeId leader) {}

    sealed interface Step {}

    record Change(MembershipChange change) implements Step {}

    record Transfer(NodeId to) implements Step {}

    /** Waits. If {@code probes}, the group must first wake up to show that its members respond. */
    record Wait(ShardStatus.Reason reason, String detail, boolean probes) implements Step {}

    record Done() implements Step {}

    private final NodeId self;
    private final long index;
    private final Membership members;
    private final List<NodeId> voters;
    private final Map<NodeId, PromotionWait> promotions;
    private final Goal goal;
    private final HostView hosts;
    private final long timeoutNanos;
    private final Map<NodeId, PeerProgress> peers = new HashMap<>();

    MoveRules(
            NodeId self,
            Configuration committed,
            List<PeerProgress> progress,
            Map<NodeId, PromotionWait> promotions,
            Goal goal,
            HostView hosts,
            long timeoutNanos) {
        this.self = self;
        this.index = committed.index();
        this.members = committed.membership();
        this.voters = Nodes.of(members.voters());
        this.promotions = promotions;
        this.goal = goal;
        this.hosts = hosts;
        this.timeoutNanos = timeoutNanos;
        for (PeerProgress peer : progress) {
            if (members.contains(peer.replica())) {
                peers.put(peer.replica().node(), peer);
            }
        }
    }

    /** Returns whether the members are the wanted ones, and no host offers another replica. */
    static boolean matches(Membership members, Goal goal, HostView hosts) {
        return Nodes.of(members.voters()).equals(goal.voters())
                && goal.learners().containsAll(Nodes.of(members.learners()))
                && wantedMembers(goal).noneMatch(node -> offersAnother(node, members, goal, hosts));
    }

    private static Stream<NodeId> wantedMembers(Goal goal) {
        return Stream.concat(goal.voters().stream(), goal.learners().stream());
    }

    private static boolean offersAnother(
            NodeId node, Membership members, Goal goal, HostView hosts) {
        Advertisement theirs = hosts.of(node);
        UUID offer = theirs == null ? null : theirs.offerFor(goal.shard());
        ReplicaId member = members.on(node);
        return offer != null && (member == null || !member.incarnation().equals(offer));
    }

    /** Returns the next step. If {@code mayTransfer}, a leader that must leave hands over first. */
    Step next(boolean mayTransfer) {
        List<NodeId> learners = Nodes.of(members.learners());
        for (NodeId node : learners) {
            if (!goal.voters().contains(node) && !goal.learners().contains(node)) {
                return change(MembershipChange.builder().remove(node.value()));
            }
        }
        for (NodeId node : Nodes.without(learners, Nodes.of(members.joining()))) {
            if (goal.voters().contains(node) && isHealthy(node) && !promotions.containsKey(node)) {
                MembershipChange.Builder promotion =
                        MembershipChange.builder().promote(node.value());
                // A change must keep one voter, so a sole voter leaves in a step of its own.
                boolean swaps = voters.size() >= goal.voters().size() && voters.size() > 1;
                NodeId leaving = firstToLeave(node);
                return swaps && leaving != null
                        ? dismiss(leaving, promotion, mayTransfer)
                        : change(promotion);
            }
        }
        for (NodeId node : wantedMembers(goal).toList()) {
            if (!node.equals(self) && offersAnother(node, members, goal, hosts)) {
                if (members.on(node) == null) {
                    return change(MembershipChange.builder().addLearner(node.value()));
                }
                if (mayReplace(node)) {
                    return change(MembershipChange.builder().replace(node.value()));
                }
            }
        }
        Wait wait = obstacle();
        if (wait != null) {
            return wait;
        }
        NodeId leaving = firstToLeave(null);
        return leaving == null
                ? new Done()
                : dismiss(leaving, MembershipChange.builder(), mayTransfer);
    }

    /**
     * Returns whether a member may be replaced. An advertisement can be outdated, so the member
     * must also have stopped responding.
     */
    private boolean mayReplace(NodeId node) {
        return isSilent(node)
                && (!voters.contains(node)
                        || (goal.voters().contains(node) && hosts.isAdmitted(node, goal.layout())));
    }

    /** Prefers a voter that has failed, then one in its successor's zone, then a follower. */
    private @Nullable NodeId firstToLeave(@Nullable NodeId successor) {
        return Nodes.without(voters, goal.voters()).stream()
                .min(
                        Comparator.comparing(this::keepsUp)
                                .thenComparing(
                                        node ->
                                                successor == null
                                                        || !hosts.shareZone(node, successor))
                                .thenComparing(self::equals))
                .orElse(null);
    }

    private Step dismiss(NodeId voter, MembershipChange.Builder change, boolean mayTransfer) {
        if (voter.equals(self) && mayTransfer) {
            Optional<NodeId> successor =
                    goal.voters().stream()
                            .filter(node -> voters.contains(node) && isHealthy(node))
                            .max(Comparator.comparing(node -> node.equals(goal.leader())));
            if (successor.isPresent()) {
                return new Transfer(successor.get());
            }
        }
        return change(
                goal.learners().contains(voter)
                        ? change.demote(voter.value())
                        : change.remove(voter.value()));
    }

    private Step change(MembershipChange.Builder steps) {
        return new Change(steps.expecting(index).build());
    }

    /** Returns why not every wanted voter votes and has the data, or null if all do. */
    private @Nullable Wait obstacle() {
        return goal.voters().stream()
                .map(this::obstacleOn)
                .filter(Objects::nonNull)
                .max(Comparator.comparing(Wait::reason))
                .map(worst -> new Wait(worst.reason(), worst.detail(), needsProbe()))
                .orElse(null);
    }

    private @Nullable Wait obstacleOn(NodeId node) {
        Advertisement theirs = hosts.of(node);
        if (theirs == null) {
            return new Wait(
                    ShardStatus.Reason.HOST_DOWN,
                    node + " is not connected to the leader " + self + ", or does not run the set",
                    false);
        }
        if (!hosts.isAdmitted(node, goal.layout())) {
            // A report has no code for RESTORED, so StatusView tells the two apart.
            String detail =
                    hosts.isRecovered(node, goal.layout()) ? recovered(node) : lostDisk(node);
            return new Wait(ShardStatus.Reason.DISK_LOST, detail, false);
        }
        Wait comparison = comparison(node);
        if (comparison != null && comparison.reason().isBlocked()) {
            return comparison;
        }
        if (theirs.failing().contains(goal.shard())) {
            return new Wait(ShardStatus.Reason.REFUSED, failing(node, theirs, goal.shard()), false);
        }
        if (members.on(node) == null) {
            return new Wait(
                    ShardStatus.Reason.QUEUED, node + " has yet to start receiving it", false);
        }
        if (comparison != null) {
            return comparison;
        }
        return voters.contains(node) && keepsUp(node)
                ? null
                : new Wait(
                        ShardStatus.Reason.COPYING,
                        "the replica on " + node + " has not caught up",
                        false);
    }

    /**
     * Returns the comparison that a promotion waits for, or null. The leader would refuse the
     * promotion, which would make a slow hash look like a fault.
     */
    private @Nullable Wait comparison(NodeId node) {
        PromotionWait wait = promotions.get(node);
        return wait == null || wait == PromotionWait.CATCHING_UP
                ? null
                : new Wait(
                        wait == PromotionWait.DIFFERS
                                ? ShardStatus.Reason.REFUSED
                                : ShardStatus.Reason.COPYING,
                        node + " " + wait.description(),
                        false);
    }

    static String failing(NodeId node, Advertisement theirs, int shard) {
        if (theirs.full().contains(shard)) {
            return node + " cannot store the copy; check its free disk space";
        }
        return "the replica on " + node + " does not open, has halted, or has a full disk";
    }

    static String recovered(NodeId node) {
        return node
                + " runs with a recovered data directory, which may hold the only copy and must be kept";
    }

    static String lostDisk(NodeId node) {
        return node + " runs with another data directory than when the host list was set";
    }

    /** Returns whether a step depends on a probe. Needless probes keep a quiescent group awake. */
    private boolean needsProbe() {
        List<NodeId> present =
                goal.voters().stream()
                        .filter(node -> members.on(node) != null)
                        .filter(node -> hosts.isAdmitted(node, goal.layout()))
                        .toList();
        boolean matters = present.size() == goal.voters().size() || !voters.containsAll(present);
        return matters && present.stream().anyMatch(node -> isSilent(node) || isMeasured(node));
    }

    /**
     * Returns whether a learner lacks only catch-up rounds, which a quiescent leader never runs.
     */
    private boolean isMeasured(NodeId node) {
        return promotions.get(node) == PromotionWait.CATCHING_UP && keepsUp(node);
    }

    private boolean isHealthy(NodeId node) {
        return hosts.isAdmitted(node, goal.layout()) && keepsUp(node);
    }

    private boolean keepsUp(NodeId node) {
        PeerProgress peer = peers.get(node);
        long timeoutMillis = TimeUnit.NANOSECONDS.toMillis(timeoutNanos);
        return node.equals(self)
                || (peer != null
                        && peer.reachable()
                        && !isSilent(node)
                        && !offersAnother(node, members, goal, hosts)
                        && peer.stage() == PeerProgress.Stage.REPLICATING
                        && peer.lagMillis() < timeoutMillis
                        && peer.stalledMillis() < timeoutMillis);
    }

    private boolean isSilent(NodeId node) {
        PeerProgress peer = peers.get(node);
        return peer != null && peer.silentNanos() >= timeoutNanos;
    }
}
