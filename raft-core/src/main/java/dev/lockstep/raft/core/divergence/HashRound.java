package dev.lockstep.raft.core.divergence;

import dev.lockstep.raft.core.event.Effect.StatesCompared.Outcome;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.model.StateHash.Part;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The hashes of one scheme that the replicas have reported for one index. */
final class HashRound {
    final long index;

    private final TreeMap<ReplicaId, StateHash> reports = new TreeMap<>();

    /** What was last announced, or null. */
    @Nullable Outcome outcome;

    /** Whether a difference was announced. */
    boolean alarmed;

    HashRound(long index) {
        this.index = index;
    }

    void add(ReplicaId from, StateHash hash) {
        reports.put(from, hash);
    }

    @Nullable StateHash of(ReplicaId replica) {
        return reports.get(replica);
    }

    /** Returns the replicas that have reported, in order. */
    Set<ReplicaId> replicas() {
        return reports.keySet();
    }

    /**
     * Returns the first part in which two hashes differ, or null. Sessions do not count, because
     * they retain results, which a release may word differently.
     */
    static @Nullable Part difference(StateHash one, StateHash other) {
        if (one.log() != other.log()) {
            return Part.LOG;
        }
        return hasMachine(one)
                        && hasMachine(other)
                        && Part.MACHINE.of(one) != Part.MACHINE.of(other)
                ? Part.MACHINE
                : null;
    }

    static boolean hasMachine(StateHash hash) {
        return Part.MACHINE.isIn(hash);
    }

    /** Returns whether any two of the selected replicas differ. */
    boolean differ(Predicate<ReplicaId> selected) {
        List<StateHash> hashes =
                reports.keySet().stream().filter(selected).map(reports::get).toList();
        return hashes.stream()
                .anyMatch(one -> hashes.stream().anyMatch(other -> difference(one, other) != null));
    }

    boolean sessionsDiffer() {
        return reports.values().stream().mapToLong(Part.SESSIONS::of).distinct().count() > 1;
    }

    /** Returns the hash of a majority of the full voters that agrees up to a part, or null. */
    @Nullable StateHash majority(Membership membership, Part part) {
        for (StateHash candidate : reports.values()) {
            Predicate<StateHash> agrees =
                    hash ->
                            hash.log() == candidate.log()
                                    && part.isIn(hash)
                                    && part.of(hash) == part.of(candidate);
            if (part.isIn(candidate)
                    && isMajority(membership.voters(), agrees)
                    && (!membership.isJoint() || isMajority(membership.outgoing(), agrees))) {
                return candidate;
            }
        }
        return null;
    }

    /** Witnesses have no state and are not counted. */
    private boolean isMajority(List<ReplicaId> voters, Predicate<StateHash> agrees) {
        int full = 0;
        int agreeing = 0;
        for (ReplicaId voter : voters) {
            if (!voter.isWitness()) {
                StateHash hash = reports.get(voter);
                full++;
                agreeing += hash != null && agrees.test(hash) ? 1 : 0;
            }
        }
        return agreeing > full / 2;
    }

    String evidence() {
        return reports.entrySet().stream()
                .map(report -> report.getKey() + " has " + report.getValue())
                .collect(Collectors.joining("; "));
    }
}
