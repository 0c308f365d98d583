package dev.lockstep.raft.harness;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.workload.CheckResult;
import dev.lockstep.raft.testkit.report.RunReport;
import dev.lockstep.raft.testkit.report.RunReport.Result;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Collects checks for both the result and the HTML report. Confined to the run's thread. */
final class Findings {
    private final RunReport report;
    private final List<RunResult.Check> checks = new ArrayList<>();
    private long successfulOperations;

    Findings(String title) {
        report = new RunReport(title);
    }

    RunReport report() {
        return report;
    }

    void add(String name, Result result, String explanation) {
        add(name, result, explanation, List.of());
    }

    void add(CheckResult check) {
        successfulOperations += check.ok();
        Result result =
                switch (check.kind()) {
                    case LINEARIZABLE -> check.ok() > 0 ? Result.PASSED : Result.UNDECIDED;
                    case VIOLATED -> Result.FAILED;
                    case UNDECIDED -> Result.UNDECIDED;
                };
        String counts =
                String.format(
                        Locale.ROOT,
                        "%,d ok, %,d failed, %,d unknown",
                        check.ok(),
                        check.failed(),
                        check.unknown());
        add(
                check.workload(),
                result,
                result == Result.PASSED
                        ? (check.explanation().isEmpty() ? "linearizable" : check.explanation())
                                + ": "
                                + counts
                        : counts + "\n" + check.explanation(),
                check.involved());
    }

    private void add(String name, Result result, String explanation, List<Call> involved) {
        checks.add(new RunResult.Check(name, result, explanation));
        report.check(name, result, explanation, involved.stream().map(Call::toOperation).toList());
    }

    /** Records an error that kept the harness from finishing the test. */
    void addError(Throwable error) {
        StringWriter trace = new StringWriter();
        error.printStackTrace(new PrintWriter(trace));
        add("harness", Result.UNDECIDED, "the run is incomplete: " + trace);
    }

    RunResult toResult(Path evidence) {
        return new RunResult(checks, successfulOperations, report, evidence);
    }
}
