package dev.lockstep.raft.benchmarks.coordination;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Prints a row for each result as it arrives, and the ratios at the end. */
final class Report {
    private record Row(Product system, String workload, Result result) {}

    private final List<Row> rows = new ArrayList<>();

    void heading(Product system) {
        Adapter adapter = system.adapter();
        System.out.printf("%n%s: %s%n", system, adapter.description());
        System.out.println("  durability: " + adapter.durability());
    }

    void add(Product system, String workload, Result result) {
        rows.add(new Row(system, workload, result));
        System.out.printf(
                Locale.ROOT,
                "  %-17s %,9.0f/s   p50 %8.3f ms   p99 %8.3f ms%n",
                workload,
                result.perSecond(),
                result.p50Nanos() / 1e6,
                result.p99Nanos() / 1e6);
    }

    void printRatios() {
        System.out.println();
        for (Row ours : rows.stream().filter(row -> row.system() == Product.LOCKSTEP).toList()) {
            for (Row other : rows) {
                if (other.system() != ours.system() && other.workload().equals(ours.workload())) {
                    printRatio(ours.workload() + ", lockstep / " + other.system(), ours, other);
                } else if (ours.workload().equals(WriteWorkload.REMOTE)
                        && other.workload().equals(WriteWorkload.EMBEDDED)) {
                    printRatio("writes, remote / embedded", ours, other);
                }
            }
        }
    }

    private static void printRatio(String label, Row ours, Row other) {
        System.out.printf(
                Locale.ROOT,
                "%-40s rate %5.2f   p50 latency %5.2f%n",
                label,
                ours.result().perSecond() / other.result().perSecond(),
                (double) ours.result().p50Nanos() / other.result().p50Nanos());
    }
}
