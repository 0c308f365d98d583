package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.spi.ResourceUse;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** Collects who holds a host's shared resources from the parts that own them. Thread-safe. */
public final class ResourceReports {
    private final List<Supplier<List<ResourceUse>>> reports = new CopyOnWriteArrayList<>();

    /** Adds a report, which any thread may call, and returns the action that removes it. */
    public Runnable add(Supplier<List<ResourceUse>> report) {
        reports.add(Objects.requireNonNull(report, "report"));
        return () -> reports.remove(report);
    }

    /** Returns the resources of all reports, by name. */
    public List<ResourceUse> collect() {
        return reports.stream()
                .flatMap(report -> report.get().stream())
                .sorted(Comparator.comparing(ResourceUse::name))
                .toList();
    }
}
