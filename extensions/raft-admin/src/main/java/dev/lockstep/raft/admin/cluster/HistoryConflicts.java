package dev.lockstep.raft.admin.cluster;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The groups for which nodes report different histories. */
final class HistoryConflicts {
    /** The nodes by group and history. */
    private final Map<String, Map<String, Set<String>>> conflicts = new TreeMap<>();

    private final Map<String, Map<String, ReplicaState>> replicas;

    /** Takes the reports, and their replicas by group and node. */
    HistoryConflicts(
            Map<String, NodeReport> reports, Map<String, Map<String, ReplicaState>> replicas) {
        this.replicas = replicas;
        Map<String, Map<String, Set<String>>> all = new HashMap<>();
        for (Map.Entry<String, NodeReport> report : reports.entrySet()) {
            report.getValue()
                    .histories()
                    .forEach(
                            (group, history) ->
                                    all.computeIfAbsent(group, unused -> new TreeMap<>())
                                            .computeIfAbsent(history, unused -> new TreeSet<>())
                                            .add(report.getKey()));
        }
        all.values().removeIf(histories -> histories.size() == 1);
        conflicts.putAll(all);
    }

    /** Returns a group's replicas without those of a history that does not prevail. */
    Map<String, ReplicaState> ofPrevailingHistory(String group, Map<String, ReplicaState> all) {
        Map<String, Set<String>> histories = conflicts.get(group);
        if (histories == null) {
            return all;
        }
        Map<String, ReplicaState> kept = new TreeMap<>(all);
        kept.keySet().removeIf(node -> isOutranked(node, group, histories));
        return kept;
    }

    /** Describes a conflict in which the node's history does not prevail, or null. */
    @Nullable String describe(String node) {
        for (Map.Entry<String, Map<String, Set<String>>> group : conflicts.entrySet()) {
            if (isOutranked(node, group.getKey(), group.getValue())) {
                return "group "
                        + group.getKey()
                        + " has different histories on the nodes "
                        + group.getValue().values()
                        + ". Check which has the data, also on a halted node. Keep that one, and add"
                        + " the other nodes again after 'lockstep storage drop-group DIRECTORY"
                        + " --group GROUP' on each";
            }
        }
        return null;
    }

    /** Healthy nodes count first, because an empty history halts however many nodes it has. */
    private boolean isOutranked(String node, String group, Map<String, Set<String>> histories) {
        Map<String, ReplicaState> states = replicas.getOrDefault(group, Map.of());
        Comparator<Set<String>> rank =
                Comparator.<Set<String>>comparingLong(
                                nodes ->
                                        nodes.stream()
                                                .map(states::get)
                                                .filter(state -> state != null && state.healthy())
                                                .count())
                        .thenComparingInt(Set::size);
        for (Set<String> own : histories.values()) {
            if (own.contains(node)) {
                return histories.values().stream()
                        .anyMatch(other -> !other.contains(node) && rank.compare(other, own) >= 0);
            }
        }
        return false;
    }
}
