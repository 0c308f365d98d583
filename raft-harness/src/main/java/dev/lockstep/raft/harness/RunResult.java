package dev.lockstep.raft.harness;

import dev.lockstep.raft.testkit.report.Outage;
import dev.lockstep.raft.testkit.report.RunReport;
import dev.lockstep.raft.testkit.report.RunReport.Result;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** The verdict of a run or of an offline check. */
public final class RunResult {
    /**
     * One check of a run.
     *
     * @param name a workload's name, or {@code startup}, {@code recovery}, {@code replicas}, {@code
     *     exits}, {@code progress} or {@code harness}
     * @param result the conclusion
     * @param explanation the evidence, which may have several lines
     */
    public record Check(String name, Result result, String explanation) {}

    private final List<Check> checks;
    private final long successfulOperations;
    private final RunReport report;
    private final Path evidence;

    RunResult(List<Check> checks, long successfulOperations, RunReport report, Path evidence) {
        this.checks = List.copyOf(checks);
        this.successfulOperations = successfulOperations;
        this.report = report;
        this.evidence = evidence;
    }

    /** Returns whether every check passed. An undecided check has not passed. */
    public boolean passed() {
        return checks.stream().allMatch(check -> check.result() == Result.PASSED);
    }

    /** Throws an {@link AssertionError} with the summary unless every check passed. */
    public void assertPassed() {
        if (!passed()) {
            throw new AssertionError(summary());
        }
    }

    /** Returns the checks that were made. */
    public List<Check> checks() {
        return checks;
    }

    /** Returns the number of successful operations that were checked, including final reads. */
    public long successfulOperations() {
        return successfulOperations;
    }

    /** Returns the report, which has the outages and can be written as HTML. */
    public RunReport report() {
        return report;
    }

    /** Returns the outages and checks as text. The last line starts with PASSED or FAILED. */
    public String summary() {
        List<String> lines = outageTable();
        for (Check check : checks) {
            lines.add(
                    String.format(
                            Locale.ROOT,
                            "%-9s %-9s %s",
                            check.name(),
                            check.result().name().toLowerCase(Locale.ROOT),
                            check.explanation().strip().replace("\n", "\n    ")));
        }
        lines.add("See " + evidence);
        lines.add(verdict());
        return String.join("\n", lines);
    }

    private List<String> outageTable() {
        List<String> lines = new ArrayList<>();
        for (Outage outage : report.outages()) {
            lines.add(
                    String.format(
                            Locale.ROOT,
                            "%6d %11.2f s %12.2f s  %s",
                            outage.faults(),
                            outage.median().toMillis() / 1e3,
                            outage.longest().toMillis() / 1e3,
                            outage.kind()));
        }
        if (!lines.isEmpty()) {
            lines.add(0, "Faults Median outage Longest outage  Nemesis");
        }
        return lines;
    }

    private String verdict() {
        if (passed()) {
            return String.format(
                    Locale.ROOT,
                    "PASSED: %,d successful operations, no violation",
                    successfulOperations);
        }
        return checks.stream()
                .filter(check -> check.result() != Result.PASSED)
                .map(
                        check ->
                                check.name()
                                        + (check.result() == Result.UNDECIDED
                                                ? " (undecided)"
                                                : ""))
                .distinct()
                .collect(Collectors.joining(", ", "FAILED: ", ""));
    }

    @Override
    public String toString() {
        return summary();
    }
}
