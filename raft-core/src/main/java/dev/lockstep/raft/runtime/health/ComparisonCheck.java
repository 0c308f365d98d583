package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.ComparisonStatus;
import dev.lockstep.raft.runtime.monitor.GroupView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reports the replicas whose states have not been compared with the other replicas'. */
public final class ComparisonCheck {
    private static final String NAME = "comparison";

    private ComparisonCheck() {}

    /** Checks the groups, given in the order of their names. {@link FaultCheck} has differences. */
    public static List<HostFinding> run(Map<String, GroupView> groups) {
        Map<ComparisonStatus, List<String>> byCause =
                new TreeMap<>(Comparator.comparing(ComparisonStatus::toString));
        groups.forEach(
                (name, view) -> {
                    ComparisonStatus status = view.comparison();
                    if (status.cause() != null
                            && view.roleView().fault() == null
                            && view.stateDifference() == null) {
                        byCause.computeIfAbsent(status, unused -> new ArrayList<>()).add(name);
                    }
                });
        if (byCause.isEmpty()) {
            return List.of(HostFinding.ok(NAME, "no replica serves without a comparison"));
        }
        return byCause.entrySet().stream()
                .map(each -> finding(each.getKey(), each.getValue()))
                .toList();
    }

    private static HostFinding finding(ComparisonStatus status, List<String> groups) {
        String message =
                "the state of "
                        + Phrases.groups(groups)
                        + " was not compared with the other replicas' when it opened: "
                        + status.cause();
        // The application's own choice leaves nothing to do.
        HostFinding finding =
                status.standing() == Standing.CLEARED
                        ? HostFinding.ok(NAME, message)
                        : HostFinding.warning(
                                NAME,
                                message,
                                "If any node reports STATES_DIFFER, stop the deploy and"
                                        + " keep this replica. Otherwise the comparison runs by"
                                        + " itself once another voter with the same state types"
                                        + " is up. Until then a release that changes a command's"
                                        + " effect is not noticed, so test it with UpgradeCheck.");
        return finding.inGroup(groups.get(0));
    }
}
