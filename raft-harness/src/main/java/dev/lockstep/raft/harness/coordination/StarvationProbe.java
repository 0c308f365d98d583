package dev.lockstep.raft.harness.coordination;

import com.sun.management.OperatingSystemMXBean;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.ScenarioClient;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Records the periods in which the machine withheld CPU or disk from the run, as failed calls.
 *
 * <p>The probe never asks the cluster, so a slow keep-alive or a needless election cannot excuse
 * itself. For the same reason, the CPU that the nodes and clients use does not count.
 */
final class StarvationProbe {
    private static final long INTERVAL_NANOS = LockScenario.LEASE_TTL.toNanos() / 4;
    private static final double SATURATED_LOAD = 0.9;
    private static final double FOREIGN_LOAD = 0.25;

    private final OperatingSystemMXBean system =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    private Map<Long, Long> cpuNanosByPid = Map.of();

    private StarvationProbe() {}

    /** Samples until the other clients have finished. */
    static void run(ScenarioClient client, CountDownLatch finished)
            throws IOException, InterruptedException {
        try (FileChannel file =
                FileChannel.open(
                        client.directory().resolve("sync-probe"),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE,
                        StandardOpenOption.DELETE_ON_CLOSE)) {
            new StarvationProbe().sample(client, finished, file);
        }
    }

    private void sample(ScenarioClient client, CountDownLatch finished, FileChannel file)
            throws IOException, InterruptedException {
        long start = client.now();
        ownCpuNanos();
        boolean last = false;
        while (!last) {
            last = finished.await(INTERVAL_NANOS, TimeUnit.NANOSECONDS);
            file.write(ByteBuffer.allocate(1), 0);
            file.force(false);
            double load = system.getCpuLoad();
            double ownCores = ownCpuNanos();
            long end = client.now();
            ownCores /= end - start;
            Optional<String> cause =
                    cause(
                            end - start - INTERVAL_NANOS,
                            load,
                            ownCores / system.getAvailableProcessors());
            if (cause.isPresent()) {
                client.record(
                        Request.of(LockScenario.NAME, "machine", LeaseCheck.PROBE),
                        Response.failed(cause.get()),
                        start);
            }
            start = end;
        }
    }

    /**
     * Returns why a sample counts as starved, if it does.
     *
     * @param delayNanos the time lost in waking up and in one sync
     * @param load the busy fraction of all CPUs, or a negative value if it is unknown
     * @param ownLoad the fraction that the harness and its nodes used
     */
    static Optional<String> cause(long delayNanos, double load, double ownLoad) {
        if (delayNanos >= INTERVAL_NANOS) {
            return Optional.of("the probe stalled for " + delayNanos / 1_000_000 + " ms");
        }
        if (load >= SATURATED_LOAD && load - ownLoad >= FOREIGN_LOAD) {
            return Optional.of(
                    String.format(
                            Locale.ROOT,
                            "other processes took %.0f%% of the CPU",
                            100 * (load - ownLoad)));
        }
        return Optional.empty();
    }

    /** Returns the CPU time of this process and its descendants since the last call. */
    private long ownCpuNanos() {
        ProcessHandle self = ProcessHandle.current();
        Map<Long, Long> totals = new HashMap<>();
        long used = 0;
        for (ProcessHandle process : Stream.concat(Stream.of(self), self.descendants()).toList()) {
            long total = process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
            used += Math.max(0, total - cpuNanosByPid.getOrDefault(process.pid(), 0L));
            totals.put(process.pid(), total);
        }
        cpuNanosByPid = totals;
        return used;
    }
}
