package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.benchmarks.replication.load.Measurement;
import dev.lockstep.raft.benchmarks.replication.report.Metric;
import dev.lockstep.raft.benchmarks.replication.report.Report;
import dev.lockstep.raft.benchmarks.replication.report.Sample;
import dev.lockstep.raft.benchmarks.replication.report.Scenario;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Measures the minimum cost of a commit: three concurrent syncs and one TCP round trip. */
record Floor(Launcher launcher, Report report, Duration length) {
    private static final int WRITERS = 3;

    void run(int round) throws InterruptedException {
        List<ChildJvm> workers = new ArrayList<>();
        try {
            for (int i = 0; i < WRITERS; i++) {
                workers.add(
                        new ChildJvm(
                                launcher.newDirectory("floor"),
                                launcher.flags(),
                                ChildJvm.ownClassPath(),
                                FloorWorker.class));
            }
            for (ChildJvm worker : workers) {
                worker.awaitReady();
            }
            double sync = p50Millis(workers, FloorWorker.Action.SYNC, 0);
            workers.get(1).send(new FloorWorker.Request(FloorWorker.Action.LISTEN, 0, 0));
            int port = workers.get(1).receive(Integer.class, Duration.ZERO);
            double trip = p50Millis(workers.subList(0, 1), FloorWorker.Action.PING, port);
            add("fdatasync, three writers", round, sync);
            add("TCP round trip", round, trip);
            add(Report.FLOOR_TOTAL, round, sync + trip);
        } catch (IOException e) {
            report.add(Scenario.FLOOR, Report.FLOOR_TOTAL, Sample.failed(round, e));
        } finally {
            ChildJvm.stopAll(workers);
        }
    }

    private void add(String name, int round, double p50Millis) {
        report.add(Scenario.FLOOR, name, Sample.measured(round, Map.of(Metric.P50, p50Millis)));
    }

    private double p50Millis(List<ChildJvm> workers, FloorWorker.Action action, int port)
            throws IOException, InterruptedException {
        for (ChildJvm worker : workers) {
            worker.send(new FloorWorker.Request(action, port, length.toMillis()));
        }
        double sum = 0;
        for (ChildJvm worker : workers) {
            sum += worker.receive(Measurement.class, length).p50Millis();
        }
        return sum / workers.size();
    }
}
