package dev.lockstep.raft.core.divergence;

import dev.lockstep.raft.core.event.Effect.StatesCompared.Outcome;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.message.StateReport;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.model.StateHash.Part;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The hashes that the replicas have reported for one index. */
final class HashRound {
    final long index;

    private final TreeMap<ReplicaId, StateHash> reports = new TreeMap<>();
    private final TreeMap<ReplicaId, StateReport> messages = new TreeMap<>();

    /** What was last announced, or null. */
    @Nullable Outcome outcome;

    /** Whether a difference was announced. */
    boolean alarmed;

    HashRound(long index) {
        this.index = index;
    }

    void add(ReplicaId from, StateReport report) {
        reports.put(from, report.hash());
        messages.put(from, report);
    }

    @Nullable StateHash of(ReplicaId replica) {
        return reports.get(replica);
    }

    /** Returns the whole report of a replica that has reported. */
    StateReport reportOf(ReplicaId replica) {
        return Objects.requireNonNull(messages.get(replica));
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
        return areComparable(one, other) && !haveEqualMachines(one, other) ? Part.MACHINE : null;
    }

    /** Returns whether both cover a state machine, with one scheme or in some of the same parts. */
    static boolean areComparable(StateHash one, StateHash other) {
        return hasMachine(one)
                && hasMachine(other)
                && (one.scheme() == other.scheme()
                        || commonParts(one, other).findAny().isPresent());
    }

    private static boolean haveEqualMachines(StateHash one, StateHash other) {
        return one.scheme() == other.scheme()
                ? Part.MACHINE.of(one) == Part.MACHINE.of(other)
                : commonParts(one, other)
                        .allMatch(
                                key ->
                                        Objects.equals(
                                                one.parts().get(key), other.parts().get(key)));
    }

    private static Stream<Long> commonParts(StateHash one, StateHash other) {
        return one.parts().keySet().stream().filter(other.parts()::containsKey);
    }

    static boolean hasMachine(StateHash hash) {
        return Part.MACHINE.isIn(hash);
    }

    /** Returns whether any two of the selected replicas differ. */
    boolean differ(Predicate<ReplicaId> selected) {
        return firstDiffering(selected) != null;
    }

    /** Returns the first hash of the selected replicas that differs from another one, or null. */
    @Nullable StateHash firstDiffering(Predicate<ReplicaId> selected) {
        List<StateHash> hashes =
                reports.keySet().stream().filter(selected).map(reports::get).toList();
        return hashes.stream()
                .filter(one -> hashes.stream().anyMatch(other -> difference(one, other) != null))
                .findFirst()
                .orElse(null);
    }

    /** Returns how many states there are that all differ from each other. */
    int countStates() {
        List<StateHash> states = new ArrayList<>();
        for (StateHash hash : reports.values()) {
            if (hasMachine(hash)
                    && states.stream().allMatch(each -> difference(hash, each) != null)) {
                states.add(hash);
            }
        }
        return states.size();
    }

    boolean sessionsDiffer() {
        return unschemed().mapToLong(Part.SESSIONS::of).distinct().count() > 1;
    }

    private Stream<StateHash> unschemed() {
        return reports.values().stream().filter(hash -> hash.scheme() == 0);
    }

    /** Returns whether a scheme other than 0 has been reported. */
    boolean hasScheme() {
        return reports.values().stream().anyMatch(hash -> hash.scheme() != 0);
    }

    /** Returns the scheme of each replica that has hashed its state machine. */
    Map<ReplicaId, Long> schemes() {
        Map<ReplicaId, Long> schemes = new TreeMap<>();
        reports.forEach(
                (replica, hash) -> {
                    if (hasMachine(hash)) {
                        schemes.put(replica, hash.scheme());
                    }
                });
        return schemes;
    }

    /** Returns whether the schemes differ, but no replica has reported parts. */
    boolean lacksParts() {
        return schemes().values().stream().distinct().count() > 1
                && reports.values().stream().allMatch(hash -> hash.parts().isEmpty());
    }

    /** Returns the hashes with which a majority of the full voters agrees up to a part. */
    List<StateHash> majorities(Membership membership, Part part) {
        return reports.values().stream()
                .filter(
                        candidate -> {
                            Predicate<StateHash> agrees = hash -> agree(hash, candidate, part);
                            return (part == Part.LOG || !isRefuted(candidate))
                                    && isMajority(membership.voters(), agrees)
                                    && (!membership.isJoint()
                                            || isMajority(membership.outgoing(), agrees));
                        })
                .toList();
    }

    /**
     * Returns whether a replay that has contradicted its earlier hash gave this state, and no
     * replica that serves has it. Any number of replicas may have replayed with the same release.
     */
    boolean isRefuted(StateHash hash) {
        List<StateReport> alike =
                messages.values().stream()
                        .filter(each -> agree(each.hash(), hash, Part.MACHINE))
                        .toList();
        return alike.stream().anyMatch(each -> each.openedIndex() == StateReport.REPLAY_DIFFERS)
                && alike.stream()
                        .allMatch(each -> each.standing().compareTo(Standing.UNCOMPARED) < 0);
    }

    private static boolean agree(StateHash one, StateHash other, Part part) {
        return part == Part.LOG
                ? one.log() == other.log()
                : areComparable(one, other) && difference(one, other) == null;
    }

    /** Returns whether most voters agree. Witnesses have no state and are not counted. */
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
