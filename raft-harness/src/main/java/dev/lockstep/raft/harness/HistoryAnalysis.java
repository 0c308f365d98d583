package dev.lockstep.raft.harness;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.HistoryReader;
import dev.lockstep.raft.harness.workload.HistoryCheck;
import dev.lockstep.raft.harness.workload.Scenario;
import dev.lockstep.raft.harness.workload.Workload;
import dev.lockstep.raft.testkit.report.RunReport.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/** Streams a saved history into the report and the checker, and counts its successes. */
final class HistoryAnalysis {
    private final Findings findings;
    private final Set<String> withoutWrites = new TreeSet<>();
    private long successes;

    private HistoryAnalysis(Findings findings, List<Workload> workloads, List<Scenario> scenarios) {
        this.findings = findings;
        workloads.forEach(workload -> withoutWrites.add(workload.name()));
        scenarios.forEach(scenario -> withoutWrites.add(scenario.name()));
    }

    static HistoryAnalysis addTo(
            Findings findings, Path history, List<Workload> workloads, List<Scenario> scenarios)
            throws IOException {
        HistoryAnalysis analysis = new HistoryAnalysis(findings, workloads, scenarios);
        HistoryReader.read(history, analysis::count);
        HistoryCheck.check(history, workloads, scenarios).forEach(findings::add);
        return analysis;
    }

    private void count(Call call) {
        // Final reads have no rate limit, and would distort the charts.
        if (call.finalRead()) {
            return;
        }
        findings.report().operation(call.response().outcome(), call.startNanos(), call.endNanos());
        if (call.response().isOk()) {
            successes++;
            if (!call.request().isRead()) {
                withoutWrites.remove(call.request().workload());
            }
        }
    }

    /**
     * Fails a run in which too little succeeded: a cluster that refuses everything is linearizable.
     */
    void requireProgress(long minOperations) {
        String explanation =
                String.format(
                        Locale.ROOT,
                        "%,d operations succeeded under load, %,d required",
                        successes,
                        minOperations);
        if (!withoutWrites.isEmpty()) {
            explanation += "; no write succeeded in " + String.join(", ", withoutWrites);
        }
        boolean enough = successes >= minOperations && withoutWrites.isEmpty();
        findings.add("progress", enough ? Result.PASSED : Result.FAILED, explanation);
    }
}
