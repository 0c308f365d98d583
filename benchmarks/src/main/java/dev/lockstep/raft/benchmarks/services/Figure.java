package dev.lockstep.raft.benchmarks.services;

import java.util.Locale;

/** A row of the report. Memory is that of the host that used most, and CPU time that of all. */
enum Figure {
    /** The mean of the initial hosts, so that the new member's copy hides no change. */
    WRITTEN("Bytes written per byte of commands", 1, 2),
    WRITTEN_BY_NEW_HOST("Written by the new member, MiB", 1 << 20, 1),
    FILES("Files per host at the end", 1, 0),
    DISK("Disk kept per host, MiB", 1 << 20, 1),
    STORE_DISK("Of that in RocksDB's table files, MiB", 1 << 20, 1),
    INITIAL_HEAP("Live heap at the start, MiB", 1 << 20, 1),
    HEAP("Peak live heap, MiB", 1 << 20, 1),
    FINAL_HEAP("Live heap at the end, MiB", 1 << 20, 1),
    DIRECT("Peak direct memory, MiB", 1 << 20, 1),
    RESIDENT("Peak resident memory, MiB", 1 << 20, 0),
    /** Includes restarts, snapshots, and the collections that {@link LiveHeap} forces. */
    CPU("CPU per call, ms", 1_000_000, 2),
    /** Shows slow scans, which less compaction could hide in the total. */
    APPLY_CPU("CPU of apply threads per call, ms", 1_000_000, 2),
    TIMER_CPU("CPU to find the next timer per call, ms", 1_000_000, 2),
    CLIENT_HEAP("Client's peak live heap, MiB", 1 << 20, 1),
    CLIENT_DIRECT("Client's peak direct memory, MiB", 1 << 20, 1),
    CLIENT_CPU("Client's CPU per call, ms", 1_000_000, 2),
    MEDIAN_CALL("Median call, ms", 1000, 1),
    LONGEST_CALL("Longest call, ms", 1000, 0),
    RESTART("Longest restart, s", 1_000_000_000, 1),
    JOIN("Adding the member, s", 1_000_000_000, 1),
    OVERRUN("Steps outlasted the load by, s", 1_000_000_000, 1),
    CALLS("Calls", 1, 0),
    FAILED_CALLS("Failed calls", 1, 0),
    /** Those of the hosts and the client, after the setup. */
    WARNINGS("Warnings", 1, 0);

    final String label;
    private final int unit;
    private final int decimals;

    Figure(String label, int unit, int decimals) {
        this.label = label;
        this.unit = unit;
        this.decimals = decimals;
    }

    String format(double value) {
        return String.format(Locale.ROOT, "%,." + decimals + "f", value / unit);
    }
}
