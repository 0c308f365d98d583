package dev.lockstep.raft.core.divergence;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.message.StateVerdict;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.model.StateHash.Part;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Compares the replicas' state hashes on the leader, at the latest comparison indexes. If a
 * majority of the full voters agrees, each replica that differs receives a verdict. Without a
 * majority, a difference only raises an alarm. The leader's hash counts like any other. Hashes of
 * different schemes are never compared.
 */
public final class StateComparison {
    private static final int KEPT = 4;

    private final Environment env;
    private final TermState terms;
    private final Outbox outbox;
    private final Configurations configurations;
    private final DivergenceGuard divergence;

    /** The latest checkpoints by scheme and index. */
    private final Map<Long, TreeMap<Long, Checkpoint>> schemes = new TreeMap<>();

    private static final class Checkpoint {
        final TreeMap<ReplicaId, StateHash> reports = new TreeMap<>();
        boolean alarmed;
    }

    public StateComparison(
            Environment env,
            TermState terms,
            Outbox outbox,
            Configurations configurations,
            DivergenceGuard divergence) {
        this.env = env;
        this.terms = terms;
        this.outbox = outbox;
        this.configurations = configurations;
        this.divergence = divergence;
    }

    /** Records a member's hash; ignores non-members. */
    public void report(ReplicaId from, StateHash hash) {
        if (!configurations.membership().contains(from)) {
            return;
        }
        TreeMap<Long, Checkpoint> checkpoints =
                schemes.computeIfAbsent(hash.scheme(), scheme -> new TreeMap<>());
        Checkpoint place = checkpoints.computeIfAbsent(hash.index(), index -> new Checkpoint());
        place.reports.put(from, hash);
        if (checkpoints.size() > KEPT) {
            checkpoints.pollFirstEntry(); // possibly the new one, if the replica lags
        }
        compare(place);
    }

    private void compare(Checkpoint place) {
        StateHash agreed = null;
        for (Part part : Part.values()) {
            StateHash below = agreed;
            Predicate<StateHash> comparable =
                    hash -> part.isIn(hash) && (below == null || sameBelow(part, hash, below));
            agreed = agreed(place, part, comparable);
            for (Map.Entry<ReplicaId, StateHash> report : place.reports.entrySet()) {
                StateHash hash = report.getValue();
                if (comparable.test(hash) && agreed != null && part.of(hash) != part.of(agreed)) {
                    alarm(place);
                    sendVerdict(report.getKey(), part, agreed);
                }
            }
            if (agreed == null) {
                if (differ(place, part, comparable)) {
                    alarm(place);
                }
                return;
            }
        }
    }

    private static boolean sameBelow(Part part, StateHash one, StateHash other) {
        for (Part below : Part.values()) {
            if (below == part) {
                return true;
            }
            if (below.of(one) != below.of(other)) {
                return false;
            }
        }
        return true;
    }

    /** Returns a hash on which a majority agrees, or null. */
    private @Nullable StateHash agreed(
            Checkpoint place, Part part, Predicate<StateHash> comparable) {
        for (StateHash candidate : place.reports.values()) {
            if (comparable.test(candidate)
                    && isMajority(
                            place,
                            hash -> comparable.test(hash) && part.of(hash) == part.of(candidate))) {
                return candidate;
            }
        }
        return null;
    }

    private static boolean differ(Checkpoint place, Part part, Predicate<StateHash> comparable) {
        return place.reports.values().stream()
                        .filter(comparable)
                        .mapToLong(part::of)
                        .distinct()
                        .count()
                > 1;
    }

    private boolean isMajority(Checkpoint place, Predicate<StateHash> agrees) {
        Membership membership = configurations.membership();
        return isMajority(place, membership.voters(), agrees)
                && (!membership.isJoint() || isMajority(place, membership.outgoing(), agrees));
    }

    /** Witnesses have no state and are not counted. */
    private boolean isMajority(
            Checkpoint place, List<ReplicaId> voters, Predicate<StateHash> agrees) {
        int full = 0;
        int agreeing = 0;
        for (ReplicaId voter : voters) {
            if (!voter.isWitness()) {
                StateHash hash = place.reports.get(voter);
                full++;
                agreeing += hash != null && agrees.test(hash) ? 1 : 0;
            }
        }
        return agreeing > full / 2;
    }

    private void alarm(Checkpoint place) {
        if (!place.alarmed) {
            place.alarmed = true;
            StateHash any = place.reports.firstEntry().getValue();
            outbox.add(new Effect.StatesDiffer(any.index(), evidence(place)));
        }
    }

    private static String evidence(Checkpoint place) {
        StringBuilder text = new StringBuilder();
        for (Map.Entry<ReplicaId, StateHash> report : place.reports.entrySet()) {
            text.append(text.isEmpty() ? "" : "; ");
            text.append(report.getKey()).append(" has ").append(report.getValue());
        }
        return text.toString();
    }

    private void sendVerdict(ReplicaId replica, Part part, StateHash agreed) {
        StateVerdict verdict = new StateVerdict(terms.current(), part, agreed);
        if (replica.equals(env.self())) {
            divergence.onVerdict(verdict);
        } else {
            outbox.send(replica, verdict);
        }
    }
}
