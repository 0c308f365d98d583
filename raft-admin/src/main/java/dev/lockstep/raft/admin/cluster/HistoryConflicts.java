package dev.lockstep.raft.admin.cluster;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The groups for which nodes report different histories. */
final class HistoryConflicts {
    /** The nodes by group and history. */
    private final Map<String, Map<String, Set<String>>> conflicts = new TreeMap<>();

    HistoryConflicts(Map<String, NodeReport> reports) {
        Map<String, Map<String, Set<String>>> all = new HashMap<>();
        for (Map.Entry<String, NodeReport> report : reports.entrySet()) {
            Objects.requireNonNullElse(report.getValue().histories(), Map.<String, String>of())
                    .forEach(
                            (group, history) ->
                                    all.computeIfAbsent(group, unused -> new TreeMap<>())
                                            .computeIfAbsent(history, unused -> new TreeSet<>())
                                            .add(report.getKey()));
        }
        all.values().removeIf(histories -> histories.size() == 1);
        conflicts.putAll(all);
    }

    /** Returns the replicas without those of a history that does not have the most nodes. */
    Map<String, ReplicaState> ofLargestHistory(String group, Map<String, ReplicaState> replicas) {
        Map<String, Set<String>> histories = conflicts.get(group);
        if (histories == null) {
            return replicas;
        }
        Map<String, ReplicaState> kept = new TreeMap<>(replicas);
        kept.keySet().removeIf(node -> isOutnumbered(node, histories));
        return kept;
    }

    /** Describes a conflict in which the node's history does not have the most nodes, or null. */
    @Nullable String describe(String node) {
        for (Map.Entry<String, Map<String, Set<String>>> group : conflicts.entrySet()) {
            if (isOutnumbered(node, group.getValue())) {
                return "group "
                        + group.getKey()
                        + " has different histories on the nodes "
                        + group.getValue().values()
                        + ". Keep one, and add the other nodes again with empty directories";
            }
        }
        return null;
    }

    private static boolean isOutnumbered(String node, Map<String, Set<String>> histories) {
        for (Set<String> own : histories.values()) {
            if (own.contains(node)) {
                return histories.values().stream()
                        .anyMatch(other -> !other.contains(node) && other.size() >= own.size());
            }
        }
        return false;
    }
}
