package dev.lockstep.raft.admin.api;

import dev.lockstep.raft.model.HostFinding;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The findings of all nodes, and of the comparison between them.
 *
 * @param cluster the cluster's name
 * @param node the node that responded
 * @param findings at least one for each of {@link #CHECKS}, in that order
 * @param causes the warnings and critical findings, worst first, with those that follow from a
 *     missing node folded under that node; absent before 0.10
 */
public record Diagnosis(
        String cluster, String node, List<Finding> findings, @Nullable List<Cause> causes) {
    /** The route that returns this record. */
    public static final String PATH = "/v1/doctor";

    /** The names of the checks. Later releases may add more. */
    public static final List<String> CHECKS = HostFinding.CHECKS;

    /** Creates a diagnosis without causes. */
    public Diagnosis(String cluster, String node, List<Finding> findings) {
        this(cluster, node, findings, null);
    }
}
