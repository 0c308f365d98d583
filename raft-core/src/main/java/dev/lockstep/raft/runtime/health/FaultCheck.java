package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.HostFinding.Severity;
import dev.lockstep.raft.model.RecentError;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.GroupView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reports the faults that persist. A code is listed once, however many groups have it. */
public final class FaultCheck {
    public static final String NAME = "faults";

    private record Affected(Severity severity, String message, List<String> groups) {}

    private FaultCheck() {}

    /** Checks the groups, given in the order of their names. */
    public static List<HostFinding> run(Map<String, GroupView> groups) {
        Map<String, Affected> byCode = new TreeMap<>();
        groups.forEach(
                (name, view) -> {
                    Fault fault = view.roleView().fault();
                    if (fault != null) {
                        add(byCode, name, fault.code().name(), severity(fault), fault.message());
                    }
                    Fault full = view.storeFull();
                    if (full != null) {
                        add(byCode, name, full.code().name(), severity(full), full.message());
                    }
                    add(byCode, name, "STATES_DIFFER", Severity.CRITICAL, difference(view));
                    add(byCode, name, "SNAPSHOT_FAILED", Severity.WARNING, snapshotTrouble(view));
                });
        List<HostFinding> findings = new ArrayList<>();
        byCode.forEach(
                (code, each) ->
                        findings.add(finding(each.severity, code, each.message, each.groups)));
        return findings;
    }

    private static @Nullable String snapshotTrouble(GroupView view) {
        return view.hasStalledSnapshot() ? GroupView.SNAPSHOT_STALL : view.snapshotFailure();
    }

    private static @Nullable String difference(GroupView view) {
        return view.hasFailedComparison() && view.roleView().fault() == null
                ? "this replica " + view.comparison().notReady()
                : view.stateDifference();
    }

    private static void add(
            Map<String, Affected> byCode,
            String group,
            String code,
            Severity severity,
            @Nullable String message) {
        if (message != null) {
            byCode.computeIfAbsent(code, key -> new Affected(severity, message, new ArrayList<>()))
                    .groups
                    .add(group);
        }
    }

    /** Bootstrap waits during every rolling deployment that adds a group. */
    private static Severity severity(Fault fault) {
        return fault.code() == Fault.Code.FOUNDING_WAITS ? Severity.WARNING : Severity.CRITICAL;
    }

    /** Describes a fault of some groups, or of the host if there are none. */
    public static HostFinding finding(Fault fault, List<String> groups) {
        return finding(severity(fault), fault.code().name(), fault.message(), groups);
    }

    public static HostFinding finding(
            Severity severity, String code, String message, List<String> groups) {
        return new HostFinding(
                NAME,
                severity,
                code,
                groups.isEmpty() ? null : groups.get(0),
                (groups.isEmpty() ? "" : Phrases.groups(groups) + ": ") + code + ": " + message,
                RecentError.remedyFor(code));
    }
}
