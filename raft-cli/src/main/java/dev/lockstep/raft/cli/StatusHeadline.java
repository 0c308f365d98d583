package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.admin.api.ClusterNode;
import dev.lockstep.raft.admin.api.Finding;
import dev.lockstep.raft.cli.console.Output;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The summary in {@code status}: the cluster's condition, and the failures it survives. */
final class StatusHeadline {
    private StatusHeadline() {}

    /**
     * Returns the lines.
     *
     * @param problems the number of reasons why the cluster is not confirmed as healthy
     */
    static List<String> lines(ClusterInfo status, @Nullable FindingsReport report, int problems) {
        boolean isCritical = report != null && !report.having(Finding.CRITICAL).isEmpty();
        int warnings = report == null ? 0 : report.countCauses(Finding.WARNING);
        List<String> unasked = unasked(status);
        String condition = "degraded";
        String margin =
                "It survives " + Output.count(status.failuresTolerated(), "more failure") + ": ";
        if (status.unavailableGroups() > 0) {
            condition = "unavailable";
            margin = "Cause: ";
        } else if (problems == 0 && !isCritical) {
            condition =
                    "healthy"
                            + (warnings == 0 ? "" : ", with " + Output.count(warnings, "warning"));
        } else if (problems == unasked.size() && !isCritical) {
            condition = "available, but " + String.join(", ", unasked) + " could not be checked";
            margin = "It is not known how many failures it survives: ";
        }
        return List.of(
                "Cluster %s is %s (%s, as seen from %s)."
                        .formatted(
                                status.cluster(),
                                condition,
                                Output.count(status.groups(), "group"),
                                status.node()),
                margin + status.reason());
    }

    /** Returns the members that are connected to their peers, but whose endpoints do not answer. */
    static List<String> unasked(ClusterInfo status) {
        return status.nodes().stream()
                .filter(node -> node.voterIn() + node.learnerIn() > 0)
                .filter(node -> node.info() == null && !node.state().equals("DOWN"))
                .map(ClusterNode::node)
                .toList();
    }
}
