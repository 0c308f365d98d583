package dev.lockstep.raft.admin.doctor;

import static dev.lockstep.raft.admin.cluster.OutageAnalysis.NO_CONNECTION;

import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.admin.api.ClusterNode;
import dev.lockstep.raft.admin.api.Finding;
import dev.lockstep.raft.admin.cluster.ClusterView;
import dev.lockstep.raft.admin.cluster.Outage;
import dev.lockstep.raft.runtime.health.ReadinessCheck;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Folds the findings that follow from a missing node under one finding for that node. It recognizes
 * them by their text, because hosts of 0.11 send nothing else. A finding that it does not recognize
 * stays in the list.
 */
public final class Causes {
    private Causes() {}

    /** Returns the warnings and critical findings, worst first. */
    public static List<Cause> of(ClusterView view, List<Finding> findings) {
        ClusterInfo cluster = view.info();
        Outage outage = view.outage();
        Map<String, List<Finding>> byNode = new TreeMap<>();
        List<Cause> others = new ArrayList<>();
        for (Finding finding : findings) {
            if (isCritical(finding) || finding.severity().equals(Finding.WARNING)) {
                List<String> nodes = outage == null ? List.of() : causes(finding, outage);
                nodes.forEach(
                        n -> byNode.computeIfAbsent(n, key -> new ArrayList<>()).add(finding));
                if (nodes.isEmpty()) {
                    others.add(new Cause(finding, List.of()));
                }
            }
        }
        List<Cause> all = new ArrayList<>();
        for (ClusterNode node : cluster.nodes()) {
            List<Finding> folded = byNode.get(node.node());
            if (folded != null) {
                all.add(cause(node, cluster.node(), folded));
            }
        }
        all.addAll(others);
        all.sort(Comparator.comparing(cause -> !isCritical(cause.finding())));
        return all;
    }

    /** Returns the missing nodes that explain a finding. */
    private static List<String> causes(Finding finding, Outage outage) {
        List<String> missing = new ArrayList<>(outage.unreachable());
        missing.addAll(outage.disconnected());
        List<String> own = missing.containsAll(finding.nodes()) ? finding.nodes() : List.of();
        String message = finding.message();
        if (finding.code() != null) {
            return List.of();
        } else if (finding.check().equals("nodes")) {
            List<String> peer =
                    missing.stream().filter(node -> message.equals(NO_CONNECTION + node)).toList();
            return peer.isEmpty() ? own : peer;
        } else if (finding.check().equals(ReadinessCheck.NAME)
                && (message.endsWith(ReadinessCheck.NO_LEADER)
                        || message.endsWith(ClusterChecks.NO_QUORUM))) {
            return own.isEmpty() ? outage.blocking() : own;
        }
        return List.of();
    }

    private static Cause cause(ClusterNode node, String viewer, List<Finding> folded) {
        String message = "it runs, but has no connection to any other node";
        String remedy = "Check its network, the peer addresses and the certificates.";
        List<Finding> consequences = new ArrayList<>(folded);
        if (node.info() == null) {
            message =
                    "it is down or cut off from %s: %s%s, and it cannot be asked (%s)"
                            .formatted(viewer, NO_CONNECTION, node.node(), node.error());
            // The hosts know whether it may be replaced. The advice to keep its data prevails.
            remedy =
                    folded.stream()
                            .filter(each -> each.message().startsWith(NO_CONNECTION))
                            .map(each -> Objects.requireNonNullElse(each.remedy(), ""))
                            .max(Comparator.comparing(text -> text.contains("Keep its data")))
                            .orElse("Start that node if it is down; otherwise check the network.");
            // That it cannot be asked is the cause itself.
            consequences.removeIf(each -> each.nodes().contains(node.node()));
        }
        consequences.sort(Comparator.comparing(each -> !isCritical(each)));
        return new Cause(
                new Finding(
                        "nodes",
                        Finding.WARNING,
                        List.of(node.node()),
                        message,
                        remedy,
                        folded.stream().anyMatch(Causes::isCritical)
                                ? Finding.CRITICAL
                                : Finding.WARNING,
                        null,
                        null),
                consequences);
    }

    private static boolean isCritical(Finding finding) {
        return finding.severity().equals(Finding.CRITICAL);
    }
}
