package dev.lockstep.raft.admin.doctor;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The input of the checks.
 *
 * @param nodes the nodes that sent their facts
 * @param missing for every other node, why it did not
 * @param silent the members and configured peers whose endpoint did not respond at all
 * @param versions the version of each node that responded; {@link #OLDER} if it reports none
 * @param voters the voters of each open group, including witnesses
 * @param unknownGroups the number of further groups, whose voters are not known
 */
public record ClusterFacts(
        Map<String, Sample> nodes,
        Map<String, String> missing,
        Set<String> silent,
        Map<String, String> versions,
        Map<String, List<String>> voters,
        int unknownGroups) {
    /** Stands for the version of a release that reports neither its version nor facts. */
    public static final String OLDER = "an older release";

    public ClusterFacts {
        nodes = new TreeMap<>(nodes);
        missing = new TreeMap<>(missing);
        silent = new TreeSet<>(silent);
        versions = new TreeMap<>(versions);
        voters = new TreeMap<>(voters);
    }

    /**
     * A node's facts, with the asking node's wall clock before the request and after the response.
     */
    public record Sample(NodeFacts facts, long askedMillis, long answeredMillis) {}
}
