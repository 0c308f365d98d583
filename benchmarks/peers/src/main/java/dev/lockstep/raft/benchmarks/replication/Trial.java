package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.benchmarks.replication.load.Measurement;
import dev.lockstep.raft.benchmarks.replication.report.Metric;
import dev.lockstep.raft.benchmarks.replication.report.Sample;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * One measurement of a cell.
 *
 * @param othersCpu the CPU time of the resting clusters so far
 */
record Trial(
        Cluster cluster,
        Cell cell,
        Ramp ramp,
        int round,
        Duration length,
        Supplier<Duration> othersCpu) {
    private static final Duration MAX_CYCLE = Duration.ofHours(1);
    private static final Duration MAX_COMPACTION = Duration.ofMinutes(1);

    /** Measures after an unmeasured ramp. Throws only if the cluster is no longer usable. */
    Sample run() throws IOException, InterruptedException {
        boolean warm = ramp.run(this::rampStep);
        cluster.spreadLeaders();
        ChildJvm leader = cluster.leader();
        long bytesBefore = cluster.allocatedBytes();
        Duration othersBefore = othersCpu.get();
        CpuTime before = cluster.cpuTime();
        Measurement result =
                cell.cycleWrites() == 0 ? cluster.run(cell.load(), length) : runCycle();
        CpuTime cpu = cluster.cpuTime().minus(before);
        Duration others = othersCpu.get().minus(othersBefore);
        long bytes = cluster.allocatedBytes() - bytesBefore;
        if (cell.groups() == 1 && !cluster.leader().equals(leader)) {
            return Sample.failed(round, "the leader changed during the measurement");
        }
        cluster.awaitConvergence();
        if (result.operations() == 0) {
            throw new IOException("no operation succeeded; see the leader's output.log");
        }
        if (result.p50Millis() < 2.0 * cell.topology().delay().toMillis()) {
            return Sample.failed(
                    round, "writes took less than a round trip, so they bypassed the delay");
        }
        if (result.overloaded()) {
            return Sample.overloaded(round);
        }
        Sample sample = Sample.measured(round, values(result, cpu, others, bytes));
        if (!warm) {
            sample = sample.withCaveat("the compilers were still busy after the ramp");
        }
        return result.errors() == 0 ? sample : sample.withCaveat("some operations failed");
    }

    /** Returns once the flushes and compactions have ended, so that their CPU time counts. */
    private Measurement runCycle() throws IOException, InterruptedException {
        Measurement result = cluster.run(cell.load(), MAX_CYCLE, cell.cycleWrites());
        cluster.awaitQuiet(MAX_COMPACTION);
        return result;
    }

    private Ramp.Step rampStep() throws IOException, InterruptedException {
        CpuTime before = cluster.cpuTime();
        long operations = cluster.run(cell.load(), Ramp.STEP).operations();
        return new Ramp.Step(
                cluster.cpuTime().minus(before).compilingPercent(),
                operations * cell.load().bytes());
    }

    private static Map<Metric, Double> values(
            Measurement result, CpuTime cpu, Duration others, long bytes) {
        Map<Metric, Double> values = new EnumMap<>(Metric.class);
        values.put(Metric.THROUGHPUT, result.operations() / result.seconds());
        values.put(Metric.P50, result.p50Millis());
        values.put(Metric.P99, result.p99Millis());
        values.put(Metric.P999, result.p999Millis());
        values.put(Metric.CPU, cpu.total().toNanos() / 1e3 / result.operations());
        if (bytes > 0) {
            values.put(Metric.ALLOCATION, (double) bytes / result.operations());
        }
        values.put(Metric.ERRORS, (double) result.errors());
        double coreSeconds = result.seconds() * Runtime.getRuntime().availableProcessors();
        values.put(Metric.OTHERS, 100 * Math.max(0, others.toNanos() / 1e9) / coreSeconds);
        if (CpuTime.PER_THREAD) {
            values.put(
                    Metric.BUSIEST_THREAD,
                    cpu.busiestThread().toNanos() / 1e3 / result.operations());
            values.put(Metric.JIT, cpu.compilingPercent());
        }
        return values;
    }
}
