package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.admin.api.Diagnosis;
import dev.lockstep.raft.admin.api.Finding;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Runs every check. A node without facts is never reported as passing. */
public final class Checks {
    private Checks() {}

    /** Returns the findings in the order of {@link Diagnosis#CHECKS}. */
    public static List<Finding> run(ClusterFacts cluster) {
        List<Finding> all = new ArrayList<>();
        for (String check : Diagnosis.CHECKS) {
            Findings out = new Findings(check);
            switch (check) {
                case "nodes" -> ClusterChecks.nodes(cluster, out);
                case "sync" -> eachNode(cluster, out, ResourceChecks::sync);
                case "clock" -> ClockCheck.run(cluster, out);
                case "disk" -> eachNode(cluster, out, ResourceChecks::disk);
                case "descriptors" -> eachNode(cluster, out, ResourceChecks::descriptors);
                case "permissions" -> eachNode(cluster, out, ResourceChecks::permissions);
                case "certificates" -> eachNode(cluster, out, CertificateCheck::run);
                case "versions" -> ClusterChecks.versions(cluster, out);
                case "options" -> ClusterChecks.options(cluster, out);
                case "voters" -> ClusterChecks.voters(cluster, out);
                case "backup" -> BackupCheck.run(cluster, out);
                default -> throw new IllegalStateException("unknown check: " + check);
            }
            if (!Set.of("nodes", "versions", "voters").contains(check)) {
                cluster.missing().forEach(out::notChecked);
            }
            all.addAll(out.toList());
        }
        return all;
    }

    private interface NodeCheck {
        void run(String node, NodeFacts facts, Findings out);
    }

    private static void eachNode(ClusterFacts cluster, Findings out, NodeCheck check) {
        cluster.nodes().forEach((node, sample) -> check.run(node, sample.facts(), out));
    }
}
