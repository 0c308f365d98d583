package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.admin.api.Diagnosis;
import dev.lockstep.raft.admin.api.Finding;
import dev.lockstep.raft.model.HostFinding;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Collects the findings of a cluster, and merges those that are the same on several nodes. */
public final class Findings {
    private final Map<HostFinding, Set<String>> nodes = new LinkedHashMap<>();

    /** Adds a finding about a node, or about the whole cluster if the node is null. */
    public void add(@Nullable String node, HostFinding finding) {
        Set<String> same = nodes.computeIfAbsent(finding, unused -> new TreeSet<>());
        if (node != null) {
            same.add(node);
        }
    }

    /** Returns the findings in the order of {@link Diagnosis#CHECKS}, and then the others. */
    public List<Finding> toList() {
        List<Finding> all = new ArrayList<>();
        nodes.forEach(
                (each, names) ->
                        all.add(
                                new Finding(
                                        each.check(),
                                        each.isAlarm() ? Finding.WARNING : each.severity().name(),
                                        List.copyOf(names),
                                        each.message(),
                                        each.remedy(),
                                        each.severity().name(),
                                        each.code(),
                                        each.group())));
        all.sort(Comparator.comparingInt(Findings::position));
        return all;
    }

    private static int position(Finding finding) {
        int index = Diagnosis.CHECKS.indexOf(finding.check());
        return index < 0 ? Integer.MAX_VALUE : index;
    }

    /** Returns the findings for a host's own list, with the nodes in their messages. */
    public List<HostFinding> toHostFindings() {
        List<HostFinding> all = new ArrayList<>();
        nodes.forEach(
                (each, names) ->
                        all.add(
                                new HostFinding(
                                        each.check(),
                                        each.severity(),
                                        each.code(),
                                        each.group(),
                                        (names.isEmpty() ? "" : String.join(", ", names) + ": ")
                                                + each.message(),
                                        each.remedy())));
        return all;
    }
}
