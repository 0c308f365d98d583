package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.HistoryReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Checks a saved history for linearizability. */
public final class HistoryCheck {
    private HistoryCheck() {}

    /**
     * Checks every key of a history. Only the keys that were in use at one time, and the final
     * reads, are held in memory.
     *
     * @param workloads the workloads that the history may contain
     * @return a result for each workload that it does contain; never empty
     * @throws IOException if the file is unreadable, invalid or has no operations
     */
    public static List<CheckResult> check(Path file, List<Workload> workloads) throws IOException {
        return check(file, workloads, List.of());
    }

    /** Checks a history that may also contain scenarios, whose calls are held in memory. */
    public static List<CheckResult> check(
            Path file, List<Workload> workloads, List<Scenario> scenarios) throws IOException {
        Map<String, List<Call>> scenarioCalls = new TreeMap<>();
        scenarios.forEach(scenario -> scenarioCalls.put(scenario.name(), new ArrayList<>()));
        Map<String, WorkloadCheck> checks = new TreeMap<>();
        workloads.forEach(workload -> checks.put(workload.name(), new WorkloadCheck(workload)));
        HistoryReader.read(
                file,
                call -> {
                    List<Call> calls = scenarioCalls.get(call.request().workload());
                    if (calls == null) {
                        checkFor(call, checks).index(call);
                    } else {
                        calls.add(call);
                    }
                });
        HistoryReader.read(
                file,
                call -> {
                    if (!scenarioCalls.containsKey(call.request().workload())) {
                        checkFor(call, checks).collect(call);
                    }
                });
        List<CheckResult> results =
                checks.values().stream()
                        .filter(check -> !check.isEmpty())
                        .map(WorkloadCheck::finish)
                        .collect(Collectors.toCollection(ArrayList::new));
        for (Scenario scenario : scenarios) {
            List<Call> calls = scenarioCalls.getOrDefault(scenario.name(), List.of());
            if (!calls.isEmpty()) {
                results.add(scenario.check(calls));
            }
        }
        if (results.isEmpty()) {
            throw new IOException(file + " has no operations, so there is nothing to check");
        }
        return List.copyOf(results);
    }

    private static WorkloadCheck checkFor(Call call, Map<String, WorkloadCheck> checks) {
        WorkloadCheck check = checks.get(call.request().workload());
        if (check == null) {
            throw new IllegalArgumentException(
                    "workload '"
                            + call.request().workload()
                            + "' is not one of "
                            + checks.keySet());
        }
        return check;
    }
}
