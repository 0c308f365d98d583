package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.benchmarks.replication.adapter.Product;
import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.load.Measurement;
import dev.lockstep.raft.benchmarks.replication.report.Metric;
import dev.lockstep.raft.benchmarks.replication.report.Report;
import dev.lockstep.raft.benchmarks.replication.report.Sample;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/** Measures cells on a warm cluster, and replaces the cluster if a cell fails. */
record CellRunner(Launcher launcher, Report report, Duration warmUp, Duration length) {
    private static final int WARM_UP_IN_FLIGHT = 256;

    /** Runs cells that have the same topology. */
    void run(Product product, int round, List<Cell> cells)
            throws IOException, InterruptedException {
        Queue<Cell> pending = new ArrayDeque<>();
        for (Cell cell : cells) {
            String reason = product.unsupported().get(cell.suite().requires());
            if (reason == null) {
                pending.add(cell);
            } else {
                report.add(cell.scenario(), product.toString(), Sample.notRun(round, reason));
            }
        }
        while (!pending.isEmpty()) {
            try (Cluster cluster = new Cluster()) {
                runUntilFailure(cluster, product, round, pending);
            }
        }
    }

    private void runUntilFailure(Cluster cluster, Product product, int round, Queue<Cell> pending)
            throws InterruptedException {
        boolean started = false;
        try {
            ChildJvm leader =
                    cluster.start(launcher, product, pending.element().suite().topology());
            Cluster.run(leader, Load.writes(WARM_UP_IN_FLIGHT), warmUp);
            started = true;
            boolean readsWarm = false;
            while (!pending.isEmpty()) {
                Cell cell = pending.element();
                if (cell.load().isRead() && !readsWarm) {
                    Cluster.run(cluster.awaitLeader(), Load.reads(WARM_UP_IN_FLIGHT), warmUp);
                    readsWarm = true;
                }
                report.add(cell.scenario(), product.toString(), measure(cluster, cell, round));
                pending.remove();
            }
        } catch (IOException e) {
            // A cluster that cannot start fails all its cells.
            do {
                report.add(
                        pending.remove().scenario(), product.toString(), Sample.failed(round, e));
            } while (!started && !pending.isEmpty());
        }
    }

    private Sample measure(Cluster cluster, Cell cell, int round)
            throws IOException, InterruptedException {
        ChildJvm leader = cluster.awaitLeader();
        Cluster.run(leader, cell.load(), length.dividedBy(2));
        Duration cpuBefore = cluster.cpuTime();
        Measurement result = Cluster.run(leader, cell.load(), length);
        Duration cpu = cluster.cpuTime().minus(cpuBefore);
        if (!Cluster.ask(leader, Worker.Action.IS_LEADER, Boolean.class)) {
            throw new IOException("the leader changed during the measurement");
        }
        cluster.awaitConvergence();
        if (result.operations() == 0) {
            throw new IOException("no operation succeeded; see the leader's output.log");
        }
        if (result.p50Millis() < 2.0 * cell.suite().topology().delay().toMillis()) {
            throw new IOException("writes took less than a round trip, so they bypassed the delay");
        }
        if (result.overloaded()) {
            return Sample.overloaded(round);
        }
        return Sample.measured(
                round,
                Map.of(
                        Metric.THROUGHPUT,
                        result.operations() / result.seconds(),
                        Metric.P50,
                        result.p50Millis(),
                        Metric.P99,
                        result.p99Millis(),
                        Metric.P999,
                        result.p999Millis(),
                        Metric.CPU,
                        cpu.toNanos() / 1e3 / result.operations(),
                        Metric.ERRORS,
                        (double) result.errors()));
    }
}
