package dev.lockstep.raft.benchmarks.coordination;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Prints a row for each result as it arrives, and the ratios at the end. */
final class Report {
    private record Row(Subject system, String phase, String workload, Result result) {}

    private final List<Row> rows = new ArrayList<>();

    void heading(Subject system) {
        Adapter adapter = system.product().adapter();
        System.out.printf("%n%s: %s%n", system, adapter.description());
        System.out.println("  durability: " + adapter.durability());
    }

    void idle(double syncsPerSecond) {
        System.out.printf(Locale.ROOT, "  idle: %.1f syncs/s on each server%n", syncsPerSecond);
    }

    void add(Subject system, String phase, String workload, Result result, double jitPercent) {
        rows.add(new Row(system, phase, workload, result));
        System.out.printf(
                Locale.ROOT,
                "  %-5s %-17s %,9.0f/s   p50 %8.3f ms   p99 %8.3f ms   JIT %2.0f%%%n",
                phase,
                workload,
                result.perSecond(),
                result.p50Nanos() / 1e6,
                result.p99Nanos() / 1e6,
                jitPercent);
    }

    void printRatios() {
        System.out.println();
        for (Row ours : rows.stream().filter(row -> row.system().isWorkingTree()).toList()) {
            for (Row other :
                    rows.stream().filter(row -> row.phase().equals(ours.phase())).toList()) {
                boolean sameSystem = other.system().equals(ours.system());
                if (!sameSystem && other.workload().equals(ours.workload())) {
                    printRatio(ours.workload() + ", lockstep / " + other.system(), ours, other);
                } else if (sameSystem
                        && ours.workload().equals(WriteWorkload.REMOTE)
                        && other.workload().equals(WriteWorkload.EMBEDDED)) {
                    printRatio("writes, remote / embedded", ours, other);
                }
            }
        }
    }

    private static void printRatio(String label, Row ours, Row other) {
        System.out.printf(
                Locale.ROOT,
                "%-5s %-40s rate %5.2f   p50 latency %5.2f%n",
                ours.phase(),
                label,
                ours.result().perSecond() / other.result().perSecond(),
                (double) ours.result().p50Nanos() / other.result().p50Nanos());
    }
}
