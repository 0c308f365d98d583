package dev.lockstep.raft.testkit;

import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.check.Verdict;
import dev.lockstep.raft.testkit.report.RunReport;
import dev.lockstep.raft.testkit.report.RunReport.Result;
import dev.lockstep.raft.testkit.report.ShiVizTrace;
import dev.lockstep.raft.testkit.sim.VirtualTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Observes the replay of a failed run without changing it, and writes its HTML report and ShiViz
 * trace.
 */
final class RunRecorder {
    static final String DIRECTORY_PROPERTY = "lockstep.reports";

    private record Leadership(long sinceNanos, @Nullable String node) {}

    private final VirtualTime time;
    private final EventLog events;
    private final FaultLog faults;
    private final List<Leadership> leaders = new ArrayList<>();
    private @Nullable SimulatedCluster cluster;
    private @Nullable Workload<?, ?> workload;
    private @Nullable SimulatedMachine leader;

    RunRecorder(VirtualTime time) {
        this.time = time;
        this.faults = new FaultLog(time);
        this.events = new EventLog(time, this::pollLeader);
        time.recent().listen(events);
    }

    /** Adds leaders, operations and faults to the report. Call this before the run starts. */
    void observe(SimulatedCluster observed, Workload<?, ?> clients, Nemesis nemesis) {
        cluster = observed;
        workload = clients;
        nemesis.logTo(faults);
    }

    private void pollLeader() {
        SimulatedMachine now = cluster == null ? null : cluster.leader();
        if (now != leader) {
            leader = now;
            leaders.add(new Leadership(time.now(), now == null ? null : now.node().toString()));
        }
    }

    /** Writes both files. Returns lines that say where they are, or why they are missing. */
    String write(long seed, String replay, String cause) {
        return write(
                System.getProperty(DIRECTORY_PROPERTY, "target/lockstep"), seed, replay, cause);
    }

    String write(String directory, long seed, String replay, String cause) {
        List<? extends Operation<?, ?>> involved =
                workload != null && cause.contains(Verdict.Kind.VIOLATED.name())
                        ? counterexample(workload)
                        : List.of();
        long endNanos = involved.isEmpty() ? time.now() : involved.get(0).returnedNanos();
        ShiVizTrace trace = events.traceUntil(endNanos);
        trace.local("simulator", VirtualTime.seconds(endNanos) + " FAILED: " + cause);
        RunReport report = report(seed, replay).check("Simulation", Result.FAILED, cause, involved);
        // Different tests often fail on the same seed.
        String name =
                String.format(
                        Locale.ROOT,
                        "seed-%d-%08x",
                        seed,
                        Objects.hash(time.trace().value(), cause));
        try {
            Path html = Path.of(directory, name + ".html").toAbsolutePath();
            Path log = html.resolveSibling(name + ".shiviz.log");
            report.writeHtml(html);
            Files.writeString(log, trace.toString());
            return "report: " + html.toUri() + "\ntrace: " + log;
        } catch (IOException | InvalidPathException e) {
            return "could not write the report and trace ("
                    + e
                    + "); set the system property "
                    + DIRECTORY_PROPERTY
                    + " to a writable directory";
        }
    }

    private static <I, O> List<Operation<I, O>> counterexample(Workload<I, O> workload) {
        return workload.application().counterexample(workload.history().operations());
    }

    private RunReport report(long seed, String replay) {
        RunReport report = new RunReport("Simulation of seed " + seed).detail("Replay", replay);
        if (cluster != null && workload != null) {
            report.detail("Nodes", cluster.plan().nodes())
                    .operations(workload.history().operations());
        }
        faults.addTo(report);
        leaders.forEach(each -> report.leader(each.sinceNanos(), each.node()));
        return report.leader(time.now(), null);
    }
}
