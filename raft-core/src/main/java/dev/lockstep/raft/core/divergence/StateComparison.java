package dev.lockstep.raft.core.divergence;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Effect.StatesCompared.Outcome;
import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.message.StateVerdict;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.model.StateHash.Part;
import dev.lockstep.raft.quorum.Quorum;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the replicas' state hashes on the leader, at the latest comparison indexes. A replica
 * that differs from a majority of the full voters receives a verdict, on which it halts, but only
 * if a quorum remains without it. Any other difference is only reported. The leader's hash counts
 * like any other. Hashes of different schemes are never compared.
 *
 * <p>A replica obeys only a verdict of its current term. One that has responded in this term can
 * therefore be halted by this leader alone, so verdicts of several leaders never add up to a
 * quorum.
 */
public final class StateComparison {
    private static final int KEPT = 4;

    private final Environment env;
    private final TermState terms;
    private final Outbox outbox;
    private final Configurations configurations;
    private final ProgressTracker followers;
    private final DivergenceGuard divergence;

    /** The latest rounds by scheme and index. */
    private final Map<Long, TreeMap<Long, HashRound>> schemes = new TreeMap<>();

    /** The replicas that have been sent a verdict, and so may halt at any time. */
    private final Set<ReplicaId> convicted = new TreeSet<>();

    /** The replicas that have asked for their {@link #standing}, and are not cleared yet. */
    private final Set<ReplicaId> asking = new TreeSet<>();

    private boolean hasReportedResults;

    public StateComparison(
            Environment env,
            TermState terms,
            Outbox outbox,
            Configurations configurations,
            ProgressTracker followers,
            DivergenceGuard divergence) {
        this.env = env;
        this.terms = terms;
        this.outbox = outbox;
        this.configurations = configurations;
        this.followers = followers;
        this.divergence = divergence;
    }

    /** Records a member's hash; ignores non-members. */
    public void report(ReplicaId from, StateHash hash) {
        if (!configurations.membership().contains(from)) {
            return;
        }
        TreeMap<Long, HashRound> rounds =
                schemes.computeIfAbsent(hash.scheme(), scheme -> new TreeMap<>());
        HashRound round = rounds.computeIfAbsent(hash.index(), HashRound::new);
        round.add(from, hash);
        if (rounds.size() > KEPT) {
            rounds.pollFirstEntry(); // possibly the new one, if the replica lags
        }
        if (round.differ(any -> true)) {
            judge(round, rounds.tailMap(hash.index(), false).values());
        } else if (silentVoters(round).isEmpty()) {
            agree(round, hash);
        }
    }

    private void agree(HashRound round, StateHash any) {
        if (round.sessionsDiffer() && !hasReportedResults) {
            hasReportedResults = true;
            announce(round, Outcome.RESULTS_DIFFER, List.of());
        }
        if (HashRound.hasMachine(any)) {
            announce(round, Outcome.AGREED, List.of());
        }
    }

    private void judge(HashRound round, Collection<HashRound> later) {
        Map<ReplicaId, StateVerdict> verdicts = new TreeMap<>();
        List<ReplicaId> needed = new ArrayList<>();
        for (ReplicaId replica : round.replicas()) {
            StateVerdict verdict = verdictOn(replica, round);
            if (verdict == null) {
                continue;
            }
            if (later.stream().anyMatch(each -> isInMajority(replica, each))) {
                return; // the difference has passed
            }
            verdicts.put(replica, verdict);
        }
        for (ReplicaId replica : verdicts.keySet()) {
            if (leavesQuorum(replica, round)) {
                convicted.add(replica);
            } else {
                needed.add(replica);
            }
        }
        List<ReplicaId> silent = silentVoters(round);
        if (!needed.isEmpty()) {
            announce(round, Outcome.NEEDED_FOR_QUORUM, needed);
        } else if (!verdicts.isEmpty()) {
            announce(round, Outcome.OUTVOTED, List.copyOf(verdicts.keySet()));
        } else {
            announce(round, silent.isEmpty() ? Outcome.NO_MAJORITY : Outcome.UNDECIDED, silent);
        }
        verdicts.keySet().removeAll(needed);
        StateVerdict own = verdicts.remove(env.self());
        verdicts.forEach(outbox::send);
        if (own != null) {
            divergence.onVerdict(own);
        }
    }

    /** Returns the verdict on a replica that differs from a majority, or null. */
    private @Nullable StateVerdict verdictOn(ReplicaId replica, HashRound round) {
        StateHash own = round.of(replica);
        for (Part part : List.of(Part.LOG, Part.MACHINE)) {
            StateHash agreed = round.majority(configurations.membership(), part);
            if (own != null && agreed != null && HashRound.difference(own, agreed) == part) {
                return new StateVerdict(terms.current(), part, agreed);
            }
        }
        return null;
    }

    private boolean isInMajority(ReplicaId replica, HashRound round) {
        StateHash own = round.of(replica);
        StateHash agreed = round.majority(configurations.membership(), Part.MACHINE);
        return own != null
                && agreed != null
                && HashRound.hasMachine(own)
                && HashRound.difference(own, agreed) == null;
    }

    /** Returns whether the other running voters are a quorum, with a full replica to lead it. */
    private boolean leavesQuorum(ReplicaId leaving, HashRound round) {
        Predicate<ReplicaId> remains =
                voter -> !voter.equals(leaving) && isRunning(voter) && hasResponded(voter, round);
        return fullVoters().anyMatch(remains)
                && Quorum.reached(configurations.membership(), voter -> remains.test(voter) ? 1 : 0)
                        > 0;
    }

    private boolean isRunning(ReplicaId replica) {
        Progress follower = followers.of(replica);
        return !convicted.contains(replica)
                && (follower == null ? replica.equals(env.self()) : !followers.isMissing(follower));
    }

    private boolean hasResponded(ReplicaId voter, HashRound round) {
        Progress follower = followers.of(voter);
        return follower == null || follower.match() > 0 || round.of(voter) != null;
    }

    private Stream<ReplicaId> fullVoters() {
        Membership membership = configurations.membership();
        return membership.replicas().stream()
                .filter(member -> membership.isVoter(member) && !member.isWitness());
    }

    private List<ReplicaId> silentVoters(HashRound round) {
        return fullVoters()
                .filter(voter -> round.of(voter) == null && !convicted.contains(voter))
                .toList();
    }

    private void announce(HashRound round, Outcome outcome, List<ReplicaId> replicas) {
        if (outcome != round.outcome) {
            boolean isFirstAlarm = outcome.isAlarm() && !round.alarmed;
            round.outcome = outcome;
            round.alarmed |= isFirstAlarm;
            outbox.add(
                    new Effect.StatesCompared(
                            round.index,
                            outcome,
                            replicas,
                            outcome == Outcome.AGREED ? "" : round.evidence(),
                            isFirstAlarm));
        }
    }

    // ---- replicas that have just opened ----

    /** Returns what the latest conclusive comparison after an index says about a replica. */
    public Standing standing(ReplicaId replica, long afterIndex) {
        boolean hasOthers =
                configurations.membership().contains(replica)
                        && fullVoters()
                                .anyMatch(voter -> !voter.equals(replica) && isRunning(voter));
        Standing standing =
                !hasOthers
                        ? Standing.CLEARED
                        : rounds().filter(each -> each.index > afterIndex)
                                .sorted(Comparator.comparingLong(each -> -each.index))
                                .map(each -> standing(replica, each))
                                .filter(each -> each != Standing.PENDING)
                                .findFirst()
                                .orElse(Standing.PENDING);
        if (standing == Standing.CLEARED) {
            asking.remove(replica);
        } else {
            asking.add(replica);
        }
        return standing;
    }

    private Standing standing(ReplicaId replica, HashRound round) {
        StateHash own = round.of(replica);
        if (own == null || !HashRound.hasMachine(own)) {
            return Standing.PENDING;
        }
        if (isInMajority(replica, round)) {
            return Standing.CLEARED;
        }
        if (verdictOn(replica, round) != null) {
            return Standing.DIFFERS;
        }
        if (fullVoters().anyMatch(voter -> isRunning(voter) && !hasReported(voter, round))) {
            return Standing.PENDING;
        }
        Predicate<ReplicaId> isOther = each -> !each.equals(replica);
        boolean standsOut = round.differ(any -> true) && !round.differ(isOther);
        // Of two that have both just opened, neither is known to be right, and one must serve.
        boolean winsTie =
                replica.equals(env.self())
                        && round.replicas().stream().filter(isOther).allMatch(asking::contains);
        return standsOut && !winsTie ? Standing.DIFFERS : Standing.CLEARED;
    }

    /** Returns whether a replica has reported a hash of any scheme at the round's index. */
    private boolean hasReported(ReplicaId replica, HashRound round) {
        return rounds().anyMatch(each -> each.index == round.index && each.of(replica) != null);
    }

    private Stream<HashRound> rounds() {
        return schemes.values().stream().flatMap(each -> each.values().stream());
    }
}
