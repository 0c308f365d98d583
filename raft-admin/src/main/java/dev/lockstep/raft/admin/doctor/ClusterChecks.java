package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.admin.api.OptionDifference;
import dev.lockstep.raft.admin.api.OptionsInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Checks that the nodes respond and agree, and that groups have an odd number of voters. */
final class ClusterChecks {
    private static final int MAX_DIFFERENCES = 20;

    private ClusterChecks() {}

    static void nodes(ClusterFacts cluster, Findings out) {
        cluster.versions().keySet().forEach(node -> out.ok(node, "the admin endpoint responds"));
        cluster.missing()
                .forEach(
                        (node, reason) -> {
                            if (cluster.silent().contains(node)) {
                                out.warn(
                                        node,
                                        reason,
                                        "Start the node, or make its admin endpoint reachable from the other nodes. 'lockstep status' shows the effect on the quorum.");
                            } else if (!cluster.versions().containsKey(node)) {
                                out.notChecked(node, reason);
                            }
                        });
    }

    static void versions(ClusterFacts cluster, Findings out) {
        Map<String, List<String>> byVersion = new TreeMap<>();
        cluster.versions()
                .forEach(
                        (node, version) ->
                                byVersion
                                        .computeIfAbsent(version, unused -> new ArrayList<>())
                                        .add(node));
        if (byVersion.size() > 1) {
            out.warn(
                    null,
                    "versions differ: "
                            + byVersion.entrySet().stream()
                                    .map(
                                            each ->
                                                    each.getKey()
                                                            + " on "
                                                            + String.join(", ", each.getValue()))
                                    .collect(Collectors.joining("; ")),
                    "Finish the rolling upgrade. Newer features may be unavailable until every node has them.");
        } else {
            cluster.versions().forEach((node, version) -> out.ok(node, "version " + version));
        }
        cluster.missing()
                .forEach(
                        (node, reason) -> {
                            if (!cluster.versions().containsKey(node)) {
                                out.notChecked(node, reason);
                            }
                        });
    }

    static void options(ClusterFacts cluster, Findings out) {
        List<OptionsInfo> all =
                cluster.nodes().values().stream().map(sample -> sample.facts().options()).toList();
        List<OptionDifference> differences = OptionDifference.among(all);
        String remedy =
                "Unless this is intended, give every node the same configuration. 'lockstep options set' changes many options without a restart.";
        differences.stream()
                .limit(MAX_DIFFERENCES)
                .forEach(each -> out.warn(null, each.describe(), remedy));
        if (differences.size() > MAX_DIFFERENCES) {
            out.warn(null, (differences.size() - MAX_DIFFERENCES) + " more options differ", remedy);
        }
        for (OptionsInfo node : all) {
            if (!node.changed().isEmpty()) {
                out.warn(
                        node.node(),
                        "a restart discards the run-time value of "
                                + Findings.some(node.changed().keySet().stream().sorted().toList()),
                        "Put the value in the node's configuration too.");
            } else if (all.size() == 1 && !cluster.missing().isEmpty()) {
                out.notChecked(node.node(), "there are no other options to compare with");
            } else if (differences.isEmpty()) {
                out.ok(node.node(), "no option differs");
            }
        }
    }

    static void voters(ClusterFacts cluster, Findings out) {
        Map<Integer, List<String>> even = new TreeMap<>();
        cluster.voters()
                .forEach(
                        (group, voters) -> {
                            if (voters.size() % 2 == 0) {
                                even.computeIfAbsent(voters.size(), unused -> new ArrayList<>())
                                        .add(group);
                            }
                        });
        even.forEach(
                (size, groups) ->
                        out.warn(
                                null,
                                (groups.size() == 1
                                                ? "1 group has "
                                                : groups.size() + " groups have ")
                                        + size
                                        + " voters, which tolerate no more failures than "
                                        + (size - 1)
                                        + ": "
                                        + Findings.some(groups),
                                size == 2
                                        ? "Add a third voter or a witness with 'lockstep members add'."
                                        : "Add a voter or a witness with 'lockstep members add', or remove one with 'lockstep members remove'."));
        if (cluster.unknownGroups() > 0) {
            out.notChecked(
                    null,
                    "groups that are closed, changing voters or without a responding member: "
                            + cluster.unknownGroups());
        } else if (cluster.voters().isEmpty()) {
            out.notChecked(null, "no group is open");
        }
        if (even.isEmpty() && !cluster.voters().isEmpty()) {
            out.ok(null, "groups with an odd number of voters: " + cluster.voters().size());
        }
    }
}
