package dev.lockstep.raft.harness;

import dev.lockstep.raft.harness.cluster.Cluster;
import dev.lockstep.raft.harness.cluster.Version;
import dev.lockstep.raft.harness.nemesis.Nemesis;
import dev.lockstep.raft.harness.nemesis.RecoveryException;
import dev.lockstep.raft.harness.nemesis.Schedule;
import dev.lockstep.raft.harness.workload.Client;
import dev.lockstep.raft.harness.workload.Clients;
import dev.lockstep.raft.harness.workload.Load;
import dev.lockstep.raft.harness.workload.Scenario;
import dev.lockstep.raft.harness.workload.ScenarioLoad;
import dev.lockstep.raft.harness.workload.Workload;
import dev.lockstep.raft.testkit.report.Outage;
import dev.lockstep.raft.testkit.report.RunReport.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One test run: startup, load with faults, final reads, shutdown, checks and the report. */
final class Run {
    private static final String RECOVERY = "recovery";

    private final RunPlan plan;
    private final Path directory;
    private final Path history;
    private final Findings findings = new Findings("Lockstep harness run");
    private boolean interrupted;

    @FunctionalInterface
    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    Run(RunPlan plan, Path directory) {
        this.plan = plan;
        this.directory = directory;
        this.history = directory.resolve(Harness.HISTORY_FILE);
    }

    RunResult execute() throws IOException, InterruptedException {
        describePlan();
        Cluster cluster = plan.backend().create(plan.application(), plan.nodes(), directory);
        try {
            List<Nemesis> nemeses = supportedNemeses(cluster);
            attempt(() -> test(cluster, nemeses));
            // A terminal sends Ctrl-C to the nodes too.
            if (!interrupted) {
                attempt(() -> checkExits(cluster));
            }
        } finally {
            attempt(cluster::close);
        }
        if (Files.exists(history)) {
            plan.progress().accept("Checking " + history);
            attempt(this::checkHistory);
        }
        Path report = directory.resolve(Harness.REPORT_FILE);
        attempt(() -> findings.report().writeHtml(report));
        RunResult result = findings.toResult(report);
        result.summary().lines().forEach(plan.progress());
        if (interrupted) {
            throw new InterruptedException("the run was interrupted; see " + report);
        }
        return result;
    }

    /** Records a step's failure as a check, so that a late error does not discard a long run. */
    private void attempt(Step step) {
        try {
            step.run();
        } catch (RecoveryException e) {
            findings.add(RECOVERY, Result.FAILED, String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            interrupted = true;
            findings.add("harness", Result.UNDECIDED, "the run was interrupted");
        } catch (IOException | RuntimeException | Error e) {
            // A pending interrupt would also abort the cleanup.
            interrupted |= Thread.interrupted();
            findings.addError(e);
        }
    }

    private void describePlan() {
        describe("Backend", plan.backend().name() + ", " + plan.nodes().size() + " nodes");
        describe(
                "Workloads",
                Stream.concat(
                                plan.workloads().stream().map(Workload::name),
                                plan.scenarios().stream().map(Scenario::name))
                        .collect(Collectors.joining(", ")));
        describe(
                "Load",
                "up to " + plan.rate() + " operations/s for " + plan.duration().toSeconds() + " s");
        describe("Seed", plan.seed());
        describe("Directory", directory);
    }

    private void describe(String name, Object value) {
        findings.report().detail(name, value);
        plan.progress().accept(name + ": " + value);
    }

    private List<Nemesis> supportedNemeses(Cluster cluster) {
        List<Nemesis> supported = new ArrayList<>();
        for (Nemesis nemesis : plan.nemeses()) {
            Optional<String> reason = nemesis.unsupported(cluster);
            if (reason.isEmpty()) {
                supported.add(nemesis);
            } else if (plan.skipUnsupported()) {
                describe("Skipped " + nemesis.name(), reason.get());
            } else {
                throw new IllegalArgumentException(
                        "nemesis " + nemesis.name() + " cannot run here: " + reason.get());
            }
        }
        List<String> names = supported.stream().map(Nemesis::name).toList();
        describe("Nemeses", names.isEmpty() ? "none" : String.join(", ", names));
        return supported;
    }

    private void test(Cluster cluster, List<Nemesis> nemeses)
            throws IOException, InterruptedException {
        if (!start(cluster, nemeses)) {
            return;
        }
        long originNanos = System.nanoTime();
        try (Load clients = startLoad(cluster, originNanos)) {
            attempt(() -> injectFaults(cluster, nemeses, clients, originNanos));
            if (!interrupted) {
                finish(cluster, clients);
            }
        }
    }

    private Load startLoad(Cluster cluster, long originNanos) throws IOException {
        Harness.Connector connector = plan.connector();
        if (connector == null) {
            var addresses = plan.nodes().stream().map(cluster::clientAddress).toList();
            return new ScenarioLoad(
                    plan.scenarios(), addresses, plan.rate(), plan.seed(), history, originNanos);
        }
        Client.Factory factory =
                (node, timeout) -> connector.connect(cluster.clientAddress(node), timeout);
        return Clients.start(
                plan.workloads(),
                plan.nodes(),
                factory,
                plan.rate(),
                plan.seed(),
                history,
                originNanos);
    }

    private boolean start(Cluster cluster, List<Nemesis> nemeses)
            throws IOException, InterruptedException {
        boolean upgrades = nemeses.stream().anyMatch(Nemesis::needsPreviousVersion);
        List<String> nodes = nodesInService();
        for (String node : nodes) {
            cluster.setVersion(node, upgrades ? Version.PREVIOUS : Version.CURRENT);
            cluster.start(node);
        }
        Deadline deadline = new Deadline(plan.recoveryTimeout());
        for (String node : nodes) {
            while (!cluster.isReady(node)) {
                if (!cluster.unexpectedExits().isEmpty() || !deadline.awaitRetry()) {
                    findings.add(
                            "startup",
                            Result.FAILED,
                            node + " did not become ready; see the logs in " + directory);
                    return false;
                }
            }
        }
        return true;
    }

    private List<String> nodesInService() {
        return plan.application().nodesInService(plan.nodes());
    }

    private void injectFaults(
            Cluster cluster, List<Nemesis> nemeses, Load clients, long originNanos)
            throws IOException, InterruptedException {
        try (RunMonitor monitor =
                new RunMonitor(cluster, clients, findings.report(), plan.progress(), originNanos)) {
            new Schedule(nemeses, plan.seed(), plan.recoveryTimeout())
                    .run(cluster, plan.duration(), monitor);
            monitor.checkAlive();
        }
        describeNotRun(nemeses);
        // Readiness shows only that reads work.
        long writes = clients.acknowledgedWrites();
        Deadline deadline = new Deadline(plan.recoveryTimeout());
        while (clients.acknowledgedWrites() == writes) {
            if (!deadline.awaitRetry()) {
                findings.add(RECOVERY, Result.FAILED, "no write succeeded after the last fault");
                return;
            }
        }
        findings.add(RECOVERY, Result.PASSED, "all nodes served again after every fault");
    }

    /** Names the nemeses that got no turn, because a pass says nothing about them. */
    private void describeNotRun(List<Nemesis> nemeses) {
        List<String> ran = findings.report().outages().stream().map(Outage::kind).toList();
        List<String> missed =
                nemeses.stream().map(Nemesis::name).filter(name -> !ran.contains(name)).toList();
        if (!missed.isEmpty()) {
            describe("Not run", String.join(", ", missed) + " (out of time; use a longer run)");
        }
    }

    /** After a failure, reads from the nodes that still serve: they may reveal a lost write. */
    private void finish(Cluster cluster, Load clients) throws InterruptedException {
        List<String> nodes = nodesInService();
        if (findings.report().result() != Result.PASSED) {
            attempt(() -> heal(cluster));
            nodes = nodes.stream().filter(cluster::isReady).toList();
        }
        plan.progress()
                .accept(
                        plan.workloads().isEmpty()
                                ? "Waiting for the clients to finish"
                                : "Reading every key on " + nodes.size() + " nodes");
        clients.finish(nodes, plan.recoveryTimeout());
        if (nodes.equals(nodesInService())) {
            ReplicaComparison.addTo(findings, cluster, plan.recoveryTimeout());
        }
    }

    private static void heal(Cluster cluster) throws IOException, InterruptedException {
        cluster.healLinks();
        for (String node : cluster.nodes()) {
            cluster.resume(node);
            cluster.healDisk(node);
        }
    }

    private void checkExits(Cluster cluster) {
        List<String> exits = cluster.unexpectedExits();
        if (exits.isEmpty()) {
            findings.add("exits", Result.PASSED, "no node exited unexpectedly");
        } else {
            findings.add("exits", Result.FAILED, String.join("\n", exits));
        }
    }

    private void checkHistory() throws IOException {
        HistoryAnalysis.addTo(findings, history, plan.workloads(), plan.scenarios())
                .requireProgress(plan.minOperations());
    }
}
