package dev.lockstep.raft.benchmarks.replication.report;

import java.util.Locale;

/** A measured quantity. Lower is better, except for throughput. */
public enum Metric {
    THROUGHPUT("ops/s"),
    P50("p50 ms"),
    P99("p99 ms"),
    P999("p99.9 ms"),
    CPU("CPU us/op"),
    DOWNTIME("downtime ms"),
    ERRORS("errors");

    private final String heading;

    Metric(String heading) {
        this.heading = heading;
    }

    String format(double value) {
        if (this == ERRORS || value >= 100) {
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
