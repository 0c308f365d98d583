package dev.lockstep.raft.admin.api;

import dev.lockstep.raft.model.HostFinding;
import java.util.List;

/**
 * The findings of all nodes, and of the comparison between them.
 *
 * @param cluster the cluster's name
 * @param node the node that responded
 * @param findings at least one for each of {@link #CHECKS}, in that order
 */
public record Diagnosis(String cluster, String node, List<Finding> findings) {
    /** The route that returns this record. */
    public static final String PATH = "/v1/doctor";

    /** The names of the checks. Later releases may add more. */
    public static final List<String> CHECKS = HostFinding.CHECKS;
}
