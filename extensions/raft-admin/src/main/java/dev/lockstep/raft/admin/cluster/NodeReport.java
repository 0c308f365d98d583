package dev.lockstep.raft.admin.cluster;

import dev.lockstep.raft.admin.api.NodeInfo;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The report that endpoints exchange. Nodes of different versions read it, so only add fields.
 *
 * @param lagEntries each peer's largest lag in the groups that the node leads
 * @param closed the groups that the node stores but has not opened; null from an older node
 * @param histories the history ID of each group that has one; null from an older node
 * @param removed the former members of the node's groups; null from an older node
 * @param stopPhase null unless the node is terminating, and from an older node
 */
public record NodeReport(
        NodeInfo info,
        List<Replicas> replicas,
        Map<String, Long> lagEntries,
        @Nullable List<String> closed,
        @Nullable Map<String, String> histories,
        @Nullable Set<String> removed,
        @Nullable StopPhase stopPhase) {
    /** The route that serves the report. */
    public static final String PATH = "/v1/peer/report";

    public NodeReport {
        Objects.requireNonNull(info, "info");
        replicas = List.copyOf(replicas);
        lagEntries = Map.copyOf(lagEntries);
    }

    /** Creates the report of a node that is not terminating. */
    public NodeReport(
            NodeInfo info,
            List<Replicas> replicas,
            Map<String, Long> lagEntries,
            @Nullable List<String> closed,
            @Nullable Map<String, String> histories,
            @Nullable Set<String> removed) {
        this(info, replicas, lagEntries, closed, histories, removed, null);
    }

    /** Creates the report of an older node, which knows no former members. */
    public NodeReport(
            NodeInfo info,
            List<Replicas> replicas,
            Map<String, Long> lagEntries,
            @Nullable List<String> closed,
            @Nullable Map<String, String> histories) {
        this(info, replicas, lagEntries, closed, histories, null);
    }

    /** Returns a copy with another phase. */
    public NodeReport with(@Nullable StopPhase phase) {
        return new NodeReport(info, replicas, lagEntries, closed, histories, removed, phase);
    }

    /** The groups whose replicas on the node are in the same state. */
    public record Replicas(ReplicaState state, List<String> groups) {
        public Replicas {
            Objects.requireNonNull(state, "state");
            groups = List.copyOf(groups);
        }
    }
}
