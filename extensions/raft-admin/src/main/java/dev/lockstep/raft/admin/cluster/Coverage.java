package dev.lockstep.raft.admin.cluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The groups and nodes about which a survey has no report, so that no verdict omits them silently.
 *
 * @param closed for each stored group that is not assessed, the nodes that store it
 * @param unreported the assessed groups that no node reports any longer
 * @param unasked the nodes that did not report, except those that were removed from their groups
 * @param unlisted those of {@code unasked} that are neither connected nor members of a known group
 */
record Coverage(
        Map<String, List<String>> closed,
        List<String> unreported,
        List<String> unasked,
        List<String> unlisted) {
    private static final int MAX_NAMED = 5;

    /**
     * Finds the gaps.
     *
     * @param assessed the groups that have a verdict
     * @param listed the nodes that have a verdict
     * @param failed the nodes that were asked in vain
     */
    static Coverage of(
            Map<String, NodeReport> reports,
            Set<String> assessed,
            Set<String> listed,
            Set<String> failed) {
        Map<String, List<String>> closed = new TreeMap<>();
        Set<String> unreported = new TreeSet<>(assessed);
        reports.forEach(
                (node, report) -> {
                    report.replicas().forEach(each -> each.groups().forEach(unreported::remove));
                    for (String group : report.closed()) {
                        closed.computeIfAbsent(group, unused -> new ArrayList<>()).add(node);
                    }
                });
        closed.keySet().removeAll(assessed);
        // A removed node stays among the configured peers, but nobody expects it to run.
        Set<String> unasked = new TreeSet<>(failed);
        for (NodeReport report : reports.values()) {
            unasked.removeAll(report.removed());
        }
        unasked.addAll(listed);
        unasked.removeAll(reports.keySet());
        return new Coverage(
                closed,
                List.copyOf(unreported),
                List.copyOf(unasked),
                unasked.stream().filter(node -> !listed.contains(node)).toList());
    }

    /** Returns the text to append to the verdict on the cluster. */
    String caveat() {
        return notAssessed(closed.keySet())
                + (unlisted.isEmpty()
                        ? ""
                        : "; " + name(unlisted) + " cannot be asked and may have other groups");
    }

    /** Returns the text to append to the verdict on a node. */
    String caveat(String node) {
        return notAssessed(
                closed.entrySet().stream()
                        .filter(group -> group.getValue().contains(node))
                        .map(Map.Entry::getKey)
                        .toList());
    }

    private static String notAssessed(Collection<String> groups) {
        return groups.isEmpty() ? "" : "; stored but closed, and so not assessed: " + name(groups);
    }

    static String name(Collection<String> names) {
        return String.join(", ", names.stream().limit(MAX_NAMED).toList())
                + (names.size() > MAX_NAMED ? " and " + (names.size() - MAX_NAMED) + " more" : "");
    }
}
