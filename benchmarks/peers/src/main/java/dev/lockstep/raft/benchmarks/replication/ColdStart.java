package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.benchmarks.replication.adapter.Product;
import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.load.Measurement;
import dev.lockstep.raft.benchmarks.replication.report.Metric;
import dev.lockstep.raft.benchmarks.replication.report.Report;
import dev.lockstep.raft.benchmarks.replication.report.Sample;
import dev.lockstep.raft.benchmarks.replication.report.Scenario;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Measures a new cluster until its first write, and from then on, while the JIT compilers are still
 * busy.
 *
 * <p>To see compilations, deoptimizations and class loading, add {@code
 * --jvm=-XX:StartFlightRecording=settings=profile,duration=30s,filename=start.jfr}. Each node
 * writes its own file.
 *
 * @param marks the seconds of load after which to report everything since the first write
 */
record ColdStart(Launcher launcher, Report report, List<Integer> marks) {
    private static final Scenario LAUNCH = new Scenario("start", "launch to first write");

    /** Uses a cluster of its own, because the followers' probes would disturb a later load. */
    void untilFirstWrite(Product product, int round) throws InterruptedException {
        try (Cluster cluster = new Cluster()) {
            long launchMillis = System.currentTimeMillis();
            cluster.launch(launcher, product, Suite.START.topology(1, null));
            for (ChildJvm node : cluster.nodes()) {
                Cluster.ask(node, Worker.Action.START_PROBE, Boolean.class);
            }
            double millis = (double) (Failover.awaitCommit(cluster.nodes()) - launchMillis);
            double cpu = cluster.cpuTime().total().toNanos() / 1e6 / cluster.nodes().size();
            var values = Map.of(Metric.START_CPU, cpu, Metric.START_TIME, millis);
            report.add(LAUNCH, product.toString(), Sample.measured(round, values));
        } catch (IOException e) {
            report.add(LAUNCH, product.toString(), Sample.failed(round, e));
        }
    }

    void run(Product product, Load load, int round) throws InterruptedException {
        int reached = 0;
        try (Cluster cluster = new Cluster()) {
            cluster.start(launcher, product, Suite.START.topology(1, null));
            CpuTime before = cluster.cpuTime();
            long operations = 0;
            double seconds = 0;
            for (int mark : marks) {
                Measurement part = cluster.run(load, Duration.ofSeconds(mark - reached));
                operations += part.operations();
                seconds += part.seconds();
                if (operations == 0) {
                    throw new IOException("no operation succeeded; see the leader's output.log");
                }
                CpuTime cpu = cluster.cpuTime().minus(before);
                Sample sample = Sample.measured(round, values(operations, seconds, cpu));
                report.add(scenario(load, mark), product.toString(), sample);
                reached = mark;
            }
            cluster.awaitConvergence();
        } catch (IOException e) {
            int last = marks.get(marks.size() - 1);
            report.add(scenario(load, last), product.toString(), Sample.failed(round, e));
        }
    }

    private static Scenario scenario(Load load, int mark) {
        return new Scenario("first-" + mark + "s", load.label());
    }

    private static Map<Metric, Double> values(long operations, double seconds, CpuTime cpu) {
        Map<Metric, Double> values = new EnumMap<>(Metric.class);
        values.put(Metric.THROUGHPUT, operations / seconds);
        values.put(Metric.CPU, cpu.total().toNanos() / 1e3 / operations);
        if (CpuTime.PER_THREAD) {
            values.put(Metric.JIT, cpu.compilingPercent());
        }
        return values;
    }
}
