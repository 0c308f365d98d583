package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.admin.api.Diagnosis;
import dev.lockstep.raft.admin.api.FaultInfo;
import dev.lockstep.raft.admin.api.Finding;
import dev.lockstep.raft.admin.api.NodeInfo;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.HostFinding.Severity;
import dev.lockstep.raft.runtime.health.FaultCheck;
import dev.lockstep.raft.runtime.health.ReadinessCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Stands in for the findings of a node that sends none. Such a node never passes a check. */
public final class NodeFindings {
    /** The checks that the comparison of the nodes reports on completely. */
    private static final Set<String> COMPARED = Set.of("nodes", "clock", "versions");

    private NodeFindings() {}

    /** Returns the findings of a node that cannot be asked. */
    public static List<HostFinding> unknown(String reason) {
        return completed(new ArrayList<>(), reason);
    }

    /**
     * Derives the findings of a node that runs an older release.
     *
     * @param diagnosis the result of the node's own doctor, if it has one
     */
    public static List<HostFinding> ofOlder(NodeInfo info, @Nullable Diagnosis diagnosis) {
        List<HostFinding> all = new ArrayList<>();
        List<FaultInfo> active = info.faults().stream().filter(FaultInfo::active).toList();
        for (FaultInfo fault : active) {
            List<String> groups = Stream.ofNullable(fault.group()).toList();
            all.add(FaultCheck.finding(Severity.CRITICAL, fault.code(), fault.message(), groups));
        }
        for (String problem : info.problems()) {
            if (active.stream().noneMatch(fault -> problem.contains(fault.message()))) {
                all.add(
                        HostFinding.critical(
                                ReadinessCheck.NAME,
                                problem,
                                "Wait if the node has just started. Otherwise see its log."));
            }
        }
        if (all.isEmpty()) {
            all.add(HostFinding.ok(FaultCheck.NAME, "there is no fault"));
            all.add(HostFinding.ok(ReadinessCheck.NAME, "all groups are ready"));
        }
        for (Finding each : diagnosis == null ? List.<Finding>of() : diagnosis.findings()) {
            boolean concernsNode =
                    each.nodes().contains(info.node()) || each.check().equals("voters");
            if (concernsNode && !COMPARED.contains(each.check())) {
                all.add(
                        new HostFinding(
                                each.check(),
                                Severity.valueOf(each.status()),
                                null,
                                null,
                                each.message(),
                                each.remedy()));
            }
        }
        return completed(all, ClusterFacts.OLDER_REASON);
    }

    private static List<HostFinding> completed(List<HostFinding> all, String reason) {
        for (String check : HostFinding.CHECKS) {
            if (!COMPARED.contains(check)
                    && all.stream().noneMatch(each -> each.check().equals(check))) {
                all.add(HostFinding.notChecked(check, reason));
            }
        }
        return all;
    }
}
