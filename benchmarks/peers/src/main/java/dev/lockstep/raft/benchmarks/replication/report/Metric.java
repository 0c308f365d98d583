package dev.lockstep.raft.benchmarks.replication.report;

import java.util.Locale;

/**
 * A measured quantity. Lower is better, except for throughput.
 *
 * <p>The CPU time is the user and system time of all nodes. It includes the load generator and the
 * JIT compilers, but not the proxies. The compilers' share of it is known only on Linux. Allocation
 * includes the command and the load generator, and is omitted if the JDK has no such counter.
 * Failed operations and unknown outcomes have no latency.
 *
 * <p>The busiest thread excludes the compilers, and is known only on Linux. Its time bounds the
 * throughput however many cores there are, if the batches stay as large.
 */
public enum Metric {
    THROUGHPUT("ops/s", "Operations per second"),
    P50("p50 ms", "p50 latency in ms"),
    P99("p99 ms", "p99 latency in ms"),
    P999("p99.9 ms", "p99.9 latency in ms"),
    CPU("CPU us/op", "CPU per operation in µs, all nodes"),
    BUSIEST_THREAD("thread us/op", "CPU per operation in µs, busiest thread of any node"),
    ALLOCATION("heap B/op", "Heap bytes allocated per operation, all nodes"),
    JIT("JIT %", "Percent of the CPU time in JIT compiler threads"),
    OTHERS("others %", "Percent of the machine used by the resting clusters"),
    DOWNTIME("downtime ms", "Downtime in ms"),
    START_CPU("CPU ms", "CPU per node from launch to the first write in ms"),
    START_TIME("time ms", "Time from launch to the first write in ms"),
    ERRORS("errors", "Failed operations, including unknown outcomes");

    private final String heading;
    private final String title;

    Metric(String heading, String title) {
        this.heading = heading;
        this.title = title;
    }

    String title() {
        return title;
    }

    /** Returns whether this metric describes the quality of a sample, so has no ratio or chart. */
    boolean isDiagnostic() {
        return this == JIT || this == OTHERS || this == ERRORS;
    }

    String format(double value) {
        if (isDiagnostic() || value >= 100) {
            return String.format(Locale.ROOT, "%,.0f", value);
        }
        return String.format(Locale.ROOT, "%.3g", value);
    }

    /** Returns the name with its unit, which is both the column heading and the JSON key. */
    @Override
    public String toString() {
        return heading;
    }
}
