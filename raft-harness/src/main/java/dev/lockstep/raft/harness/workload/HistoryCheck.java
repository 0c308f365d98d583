package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.HistoryReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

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
        Map<String, WorkloadCheck> checks = new TreeMap<>();
        workloads.forEach(workload -> checks.put(workload.name(), new WorkloadCheck(workload)));
        HistoryReader.read(file, call -> checkFor(call, checks).index(call));
        HistoryReader.read(file, call -> checkFor(call, checks).collect(call));
        List<CheckResult> results =
                checks.values().stream()
                        .filter(check -> !check.isEmpty())
                        .map(WorkloadCheck::finish)
                        .toList();
        if (results.isEmpty()) {
            throw new IOException(file + " has no operations, so there is nothing to check");
        }
        return results;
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
