package dev.lockstep.raft.testkit;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.diagnosis.Values;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import dev.lockstep.raft.testkit.report.RunReport;
import dev.lockstep.raft.testkit.report.RunReport.Result;
import dev.lockstep.raft.testkit.report.ShiVizTrace;
import dev.lockstep.raft.testkit.workload.Workload;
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
        RunReport report = report(seed, replay).check("Simulation", Result.FAILED, cause);
        long endNanos = workload == null ? time.now() : addViolation(workload, report);
        ShiVizTrace trace = events.traceUntil(endNanos);
        trace.local("simulator", VirtualTime.seconds(time.now()) + " FAILED: " + cause);
        String directory = System.getProperty(DIRECTORY_PROPERTY, "target/lockstep");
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

    /**
     * Adds a timeline if clients saw a violation, whichever check ended the run.
     *
     * @return when the offending operation returned, or else the end of the run
     */
    private <I, O> long addViolation(Workload<I, O> clients, RunReport report) {
        List<Operation<I, O>> involved;
        try {
            involved = clients.application().counterexample(clients.history().operations());
        } catch (RuntimeException | AssertionError e) {
            // An error in the application's model must not replace the failure being reported.
            report.check("Linearizability", Result.UNDECIDED, "the check threw " + e);
            return time.now();
        }
        if (involved.isEmpty()) {
            return time.now();
        }
        report.check(
                "Linearizability",
                Result.FAILED,
                "",
                involved.stream().map(RunRecorder::readable).toList());
        return involved.get(0).returnedNanos();
    }

    private static Operation<?, ?> readable(Operation<?, ?> operation) {
        if (!(operation.output() instanceof Payload result)) {
            return operation;
        }
        return new Operation<>(
                operation.client(),
                operation.input(),
                Values.show(result),
                operation.outcome(),
                operation.invoked(),
                operation.returned(),
                operation.invokedNanos(),
                operation.returnedNanos());
    }

    private RunReport report(long seed, String replay) {
        RunReport report = new RunReport("Simulation of seed " + seed).detail("Replay", replay);
        if (cluster != null && workload != null) {
            report.detail("Nodes", cluster.setup().nodes())
                    .operations(workload.history().operations());
        }
        faults.addTo(report);
        leaders.forEach(each -> report.leader(each.sinceNanos(), each.node()));
        return report.leader(time.now(), null);
    }
}
