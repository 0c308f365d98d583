package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.benchmarks.replication.adapter.Product;
import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.report.Report;
import dev.lockstep.raft.benchmarks.replication.report.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one system's cluster running between its cells, and replaces it after a failure.
 *
 * <p>A measurement fails if a single group's leader changes, if a node exits or responds 10 s late,
 * or if the replicas still differ after 10 s (90 s with several groups). Except after a leader
 * change, the system then gets a new cluster and skips that cell in later rounds. A cluster is also
 * replaced when under 4 GiB of disk is free. A new cluster or leader gets a sixth of the warm-up,
 * and the tables mark its samples.
 */
final class WarmCluster implements AutoCloseable {
    private static final int MAX_FAILED_STARTS = 2;
    private static final int SHORT_WARM_UP_DIVISOR = 6;
    private static final long MIN_FREE_BYTES = 4L << 30;

    private final Launcher launcher;
    private final Report report;
    private final Product product;
    private final Topology topology;
    private final Duration warmUp;

    /** Whether other clusters are measured between this one's cells. */
    private final boolean takesTurns;

    private final List<Cell> cells;
    private final Map<Cell, Ramp> ramps = new HashMap<>();
    private Cluster cluster = new Cluster();
    private @Nullable ChildJvm warmLeader;
    private String caveat = "";
    private int failedStarts;

    WarmCluster(
            Launcher launcher,
            Report report,
            Product product,
            List<Cell> cells,
            Duration warmUp,
            boolean takesTurns) {
        this.takesTurns = takesTurns;
        this.launcher = launcher;
        this.report = report;
        this.product = product;
        this.warmUp = warmUp;
        this.cells = new ArrayList<>(cells);
        this.cells.removeIf(cell -> cell.obstacle(product, launcher) != null);
        topology = cells.get(0).topology();
    }

    /** Starts and warms up the cluster. If that fails, the first cell tries again. */
    void prepare() throws IOException, InterruptedException {
        if (cells.isEmpty()) {
            return;
        }
        try {
            start(WarmUp.of(cells, warmUp));
            rest();
        } catch (IOException e) {
            report.progress(product + " did not start or warm up: " + e.getMessage());
            discard();
        }
    }

    Duration cpuTime() {
        return CpuTime.ofLiving(cluster.processes());
    }

    /** Measures a cell and reports its sample. A cell that broke a cluster is not repeated. */
    void run(Cell cell, int round, Duration length, Supplier<Duration> othersCpu)
            throws IOException, InterruptedException {
        String unsupported = cell.obstacle(product, launcher);
        Sample sample;
        if (unsupported != null) {
            sample = Sample.notRun(round, unsupported);
        } else if (failedStarts == MAX_FAILED_STARTS || !cells.contains(cell)) {
            sample = Sample.failed(round, "not retried");
        } else {
            try {
                wake();
                Ramp ramp = ramps.computeIfAbsent(cell, _ -> new Ramp(warmUp));
                sample = measure(new Trial(cluster, cell, ramp, round, length, othersCpu));
            } catch (IOException e) {
                sample = Sample.failed(round, e);
                discard();
            }
        }
        report.add(cell.scenario(), product.toString(), sample);
    }

    private Sample measure(Trial trial) throws IOException, InterruptedException {
        Sample sample;
        try {
            sample = trial.run();
        } catch (IOException e) {
            cells.remove(trial.cell());
            throw e;
        }
        rest();
        if (trial.cell().load().isRead() && !product.confirmsEveryRead()) {
            sample = sample.notComparable("a read does not wait for a new quorum round");
        }
        return caveat.isEmpty() ? sample : sample.withCaveat(caveat);
    }

    private void rest() throws IOException, InterruptedException {
        if (!topology.isBusyAtRest()) {
            cluster.rest();
        } else if (takesTurns) {
            cluster.suspend();
        }
    }

    private void wake() throws IOException, InterruptedException {
        if (Files.getFileStore(launcher.run()).getUsableSpace() < MIN_FREE_BYTES) {
            report.progress("the disk is nearly full; replacing the cluster of " + product);
            discard();
        }
        // Avoids the cells' loads, since one of them may have caused a failure.
        WarmUp brief =
                new WarmUp(
                        List.of(Load.writes(1), Load.writes(16)),
                        warmUp.dividedBy(SHORT_WARM_UP_DIVISOR),
                        0);
        if (warmLeader == null) {
            start(brief);
        }
        if (topology.store() != null) {
            cluster.loadTables();
        }
        cluster.wake();
        cluster.spreadLeaders();
        if (topology.groups() == 1 && !cluster.leader().equals(warmLeader) && caveat.isEmpty()) {
            caveat = "short warm-up of a new leader";
            brief.run(cluster);
        }
    }

    private void start(WarmUp loads) throws IOException, InterruptedException {
        try {
            report.progress("starting " + product);
            cluster.start(launcher, product, topology);
            report.progress("warming up " + product);
            loads.run(cluster);
            warmLeader = cluster.leader();
        } catch (IOException e) {
            failedStarts++;
            throw e;
        }
    }

    private void discard() throws IOException {
        cluster.close();
        cluster = new Cluster();
        ramps.clear();
        warmLeader = null;
        caveat = "short warm-up of a replacement cluster";
    }

    @Override
    public void close() throws IOException {
        cluster.close();
    }
}
