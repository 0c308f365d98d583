package dev.lockstep.raft.core.autopilot;

import dev.lockstep.raft.core.witness.WitnessBound;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.quorum.Quorum;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Chooses one replica's automatic membership changes from periodic samples of the other members.
 *
 * <p>Durations are counted in samples, so time in which the leader did not run does not count.
 * Safety does not depend on this class: it only asks for conditional changes, as an operator could.
 */
public final class AutopilotPolicy {
    private static final int MAX_FORMER_MEMBERS = 64;

    private final ReplicaId self;
    private final AutopilotRules rules;
    private final Function<NodeId, @Nullable String> zones;
    private long deadSamples;
    private long stableSamples;
    private final Map<NodeId, MemberHistory> histories = new TreeMap<>();

    /** Never readmitted, or two processes with one name would replace each other in turn. */
    private final List<ReplicaId> formerMembers = new ArrayList<>();

    private List<ReplicaId> committedMembers = List.of();
    private boolean reliable;

    /** The samples left until another change may be requested. */
    private long cooldown;

    /**
     * Creates a policy that is given one sample per {@code interval} while {@code self} leads.
     *
     * @param zones returns a node's zone, or null if it is unknown
     */
    public AutopilotPolicy(
            ReplicaId self,
            AutopilotRules rules,
            Duration interval,
            Function<NodeId, @Nullable String> zones) {
        this.zones = zones;
        this.self = self;
        this.rules = rules;
        deadSamples = samples(rules.deadAfter(), interval);
        stableSamples = samples(rules.stableAfter(), interval);
    }

    /** Changes the interval, and discards the samples so far, which cover other periods. */
    public void changeInterval(Duration interval) {
        deadSamples = samples(rules.deadAfter(), interval);
        stableSamples = samples(rules.stableAfter(), interval);
        leadershipLost();
    }

    private static long samples(Duration time, Duration interval) {
        return Math.max(MemberHistory.MIN_SAMPLES, time.minusNanos(1).dividedBy(interval) + 1);
    }

    /** Records a configuration. Called in every role, because a follower may lead later. */
    public void configurationChanged(Configuration now) {
        if (now.committed()) {
            formerMembers.addAll(committedMembers);
            committedMembers = now.membership().replicas();
            formerMembers.removeAll(committedMembers);
            formerMembers
                    .subList(0, Math.max(0, formerMembers.size() - MAX_FORMER_MEMBERS))
                    .clear();
        }
    }

    /** Discards all samples. */
    public void leadershipLost() {
        histories.clear();
        cooldown = 0;
    }

    /**
     * Adds the samples of one interval.
     *
     * @param paused whether the leader did not run for a large part of the interval
     * @param reachability told of each node that became reachable (true) or unreachable (false)
     */
    public void observe(
            Membership members,
            List<MemberSample> samples,
            boolean paused,
            BiConsumer<NodeId, Boolean> reachability) {
        reliable =
                !paused && Quorum.reached(members, voter -> responded(voter, samples) ? 1 : 0) > 0;
        cooldown = Math.max(0, cooldown - 1);
        histories.keySet().removeIf(node -> members.on(node) == null);
        for (MemberSample sample : samples) {
            NodeId node = sample.member().node();
            if (sample.member().equals(members.on(node))) {
                MemberHistory history =
                        histories.computeIfAbsent(node, key -> new MemberHistory(sample));
                if (history.add(sample, reliable)) {
                    reachability.accept(node, history.reachable);
                }
            }
        }
    }

    private boolean responded(ReplicaId voter, List<MemberSample> samples) {
        return voter.equals(self)
                || samples.stream()
                        .anyMatch(each -> each.responded() && each.member().equals(voter));
    }

    /** Returns the change to request for the configuration that was just observed, or null. */
    public @Nullable MembershipChange nextChange(Configuration now) {
        if (!reliable || cooldown > 0 || !now.committed() || now.membership().isJoint()) {
            return null;
        }
        MembershipChange.Builder change = choose(now.membership());
        if (change == null) {
            return null;
        }
        cooldown = stableSamples;
        return change.expecting(now.index()).build();
    }

    /**
     * Voters come first, so that a learner that keeps losing its disk cannot delay their repair.
     */
    private MembershipChange.@Nullable Builder choose(Membership members) {
        for (List<ReplicaId> kind :
                List.of(members.voters(), members.joining(), members.learners())) {
            for (ReplicaId member : kind) {
                MembershipChange.Builder change = repair(member, members);
                if (change != null) {
                    return change;
                }
            }
        }
        return grow(members);
    }

    /** A joining learner counts as a voter: it will become one, or be replaced if it dies. */
    private MembershipChange.@Nullable Builder grow(Membership members) {
        if (!rules.isBelowMinimum(members.voters().size() + members.joining().size())) {
            return null;
        }
        ReplicaId standby = bestStandby(members, null);
        return standby == null ? null : MembershipChange.builder().promote(standby.node().value());
    }

    private MembershipChange.@Nullable Builder repair(ReplicaId member, Membership members) {
        MemberHistory history = histories.get(member.node());
        if (history == null) {
            return null;
        }
        ReplicaId newcomer = history.last.newcomer();
        if (newcomer != null
                && history.displaced >= stableSamples
                && newcomer.isWitness() == member.isWitness()
                && !formerMembers.contains(newcomer)) {
            return MembershipChange.builder().replace(member.node().value());
        }
        return history.silent >= deadSamples && !member.isWitness()
                ? retire(member, history.silent, members)
                : null;
    }

    private MembershipChange.@Nullable Builder retire(
            ReplicaId dead, long silent, Membership members) {
        String node = dead.node().value();
        ReplicaId standby = bestStandby(members, dead);
        if (standby == null) {
            return mayShrink(dead, members) ? MembershipChange.builder().demote(node) : null;
        }
        if (silent < deadSamples + stableSamples && isWorthWaiting(standby, members, dead)) {
            return null;
        }
        MembershipChange.Builder change =
                MembershipChange.builder().promote(standby.node().value());
        if (members.isVoter(dead)) {
            return change.demote(node);
        }
        // A joining learner cannot be demoted, and would become an extra voter on its return.
        return members.joining().contains(dead) ? change.remove(node) : null;
    }

    /** Returns the stable standby that spreads the voters best, and of those the most stable. */
    private @Nullable ReplicaId bestStandby(Membership members, @Nullable ReplicaId leaving) {
        Comparator<MemberHistory> byZone =
                Comparator.comparing(
                        standby -> fit(standby.last.member(), members, leaving),
                        ZoneFit.WORST_FIRST);
        return standbys(members).stream()
                .filter(standby -> standby.keptUp >= stableSamples)
                .max(byZone.thenComparingLong(standby -> standby.keptUp))
                .map(standby -> standby.last.member())
                .orElse(null);
    }

    /**
     * Returns whether only a standby that responds, but is not stable yet, lets the group survive
     * the loss of a zone. A healthy voter is never replaced, so a worse choice would last.
     */
    private boolean isWorthWaiting(ReplicaId best, Membership members, ReplicaId leaving) {
        return !fit(best, members, leaving).spread().survives()
                && standbys(members).stream()
                        .filter(standby -> standby.silent < MemberHistory.MIN_SAMPLES)
                        .anyMatch(
                                standby ->
                                        fit(standby.last.member(), members, leaving)
                                                .spread()
                                                .survives());
    }

    private ZoneFit fit(ReplicaId standby, Membership members, @Nullable ReplicaId leaving) {
        List<ReplicaId> staying = new ArrayList<>(members.voters());
        staying.addAll(members.joining());
        staying.remove(leaving);
        return ZoneFit.of(standby, staying, zones, this::isDead);
    }

    private boolean isDead(NodeId node) {
        MemberHistory history = histories.get(node);
        return history != null && history.silent >= deadSamples;
    }

    /** A group does not shrink while a standby may still catch up. */
    private boolean mayShrink(ReplicaId dead, Membership members) {
        List<ReplicaId> remaining = new ArrayList<>(members.voters());
        return remaining.remove(dead)
                && remaining.size() >= rules.minVoters()
                && WitnessBound.refusal(remaining, members.joining()) == null
                && standbys(members).stream().allMatch(standby -> standby.silent >= deadSamples);
    }

    private List<MemberHistory> standbys(Membership members) {
        return histories.values().stream()
                .filter(each -> isStandby(each.last.member(), members))
                .toList();
    }

    private boolean isStandby(ReplicaId member, Membership members) {
        return members.learners().contains(member)
                && !members.joining().contains(member)
                && !member.isWitness()
                && !rules.neverPromote().contains(member.node());
    }
}
