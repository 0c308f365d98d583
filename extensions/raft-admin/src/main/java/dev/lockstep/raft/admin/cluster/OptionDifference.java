package dev.lockstep.raft.admin.cluster;

import dev.lockstep.raft.admin.api.OptionsInfo;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * An option whose value is not the same on all nodes.
 *
 * @param key the configuration key, or {@code groups.NAME.KEY} for one group
 * @param values the value on each node that has the option
 */
public record OptionDifference(String key, Map<String, String> values) {
    /**
     * Compares the nodes' options, and returns the host's keys before those of groups. It skips
     * {@code election-priority}, which is meant to differ, and the memory and payload limits of a
     * witness, which holds no data.
     */
    public static List<OptionDifference> among(Collection<OptionsInfo> nodes) {
        Map<String, Map<String, String>> hosts = new TreeMap<>();
        Map<String, Set<String>> groupKeys = new TreeMap<>();
        for (OptionsInfo node : nodes) {
            node.values().forEach((key, value) -> put(hosts, key, node, value));
            node.groups()
                    .forEach(
                            (group, own) ->
                                    groupKeys
                                            .computeIfAbsent(group, unused -> new TreeSet<>())
                                            .addAll(own.keySet()));
        }
        Map<String, Map<String, String>> groups = new TreeMap<>();
        for (OptionsInfo node : nodes) {
            node.groups()
                    .forEach(
                            (group, own) -> {
                                for (String key : groupKeys.getOrDefault(group, Set.of())) {
                                    String value = own.getOrDefault(key, node.values().get(key));
                                    if (value != null) {
                                        put(groups, "groups." + group + "." + key, node, value);
                                    }
                                }
                            });
        }
        List<OptionDifference> differences = new ArrayList<>();
        for (Map<String, Map<String, String>> options : List.of(hosts, groups)) {
            options.forEach(
                    (key, values) -> {
                        if (!key.endsWith("election-priority")
                                && Set.copyOf(values.values()).size() > 1) {
                            differences.add(new OptionDifference(key, values));
                        }
                    });
        }
        return differences;
    }

    private static void put(
            Map<String, Map<String, String>> options, String key, OptionsInfo node, String value) {
        if (node.witness() && (key.equals("memory-bytes") || key.endsWith("max-payload-bytes"))) {
            return;
        }
        options.computeIfAbsent(key, unused -> new TreeMap<>()).put(node.node(), value);
    }

    /** Returns a line such as {@code election-timeout differs: n1=1s, n2=2s}. */
    public String describe() {
        return values.entrySet().stream()
                .map(each -> each.getKey() + "=" + each.getValue())
                .collect(Collectors.joining(", ", key + " differs: ", ""));
    }
}
