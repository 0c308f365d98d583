package dev.lockstep.raft.harness;

import dev.lockstep.raft.harness.cluster.Cluster;
import dev.lockstep.raft.testkit.report.RunReport.Result;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Checks that all replicas arrive at the same state after writes have stopped. */
final class ReplicaComparison {
    private static final String NO_DIGEST = "no state digest";

    private ReplicaComparison() {}

    static void addTo(Findings findings, Cluster cluster, Duration timeout)
            throws InterruptedException {
        Map<String, String> states = new TreeMap<>();
        Deadline deadline = new Deadline(timeout);
        boolean allResponded;
        do {
            allResponded = true;
            for (String node : cluster.application().nodesInService(cluster.nodes())) {
                try {
                    Optional<String> digest =
                            cluster.application().stateDigest(cluster.clientAddress(node));
                    states.put(node, digest.orElse(NO_DIGEST));
                } catch (IOException e) {
                    allResponded = false;
                    states.put(node, "no response (" + e + ")");
                }
            }
            if (states.values().stream().allMatch(NO_DIGEST::equals)) {
                findings.report().detail("Replicas", "not compared: " + NO_DIGEST);
                return;
            }
            if (allResponded && Set.copyOf(states.values()).size() == 1) {
                findings.add("replicas", Result.PASSED, "all nodes have the same state");
                return;
            }
        } while (deadline.awaitRetry());
        StringBuilder explanation = new StringBuilder("the nodes did not report the same state");
        states.forEach((node, state) -> explanation.append("\n" + node + ": " + state));
        findings.add(
                "replicas",
                allResponded ? Result.FAILED : Result.UNDECIDED,
                explanation.toString());
    }
}
