package dev.lockstep.raft.benchmarks.services;

import dev.lockstep.raft.benchmarks.DiskUsage;
import dev.lockstep.raft.benchmarks.process.ChildJvm;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Takes one service on one version through its life cycle. After each of the first three sixths of
 * the time one host restarts, the leader last, and after the fourth a new voter joins. If these
 * steps take longer, they end without load, so that every version makes the same calls.
 */
final class Trial {
    private final Cluster cluster;
    private final long stepNanos;
    private final Map<Figure, Double> figures = new EnumMap<>(Figure.class);
    private String phase = "the setup";

    Trial(Cluster cluster, Duration length) {
        this.cluster = cluster;
        stepNanos = length.toNanos() / 6;
    }

    /** Runs the trial. A process that fails ends it, with the figures up to then. */
    Result run() throws IOException, InterruptedException {
        ChildJvm client = null;
        try {
            client = setUp();
            load(client);
            phase = "the final snapshot";
            var status = ask(client, ServiceClient.Request.STOP);
            cluster.settle();
            put(
                    Figure.FINAL_HEAP,
                    Collections.max(cluster.askAll(ServiceHost.Request.LIVE_HEAP, Long.class)));
            cluster.poll();
            recordFiles();
            record(status);
            Map<String, Integer> warnings = warnings();
            phase = "the verification";
            client.send(ServiceClient.Request.EXPECTED_SUMMARY);
            String expected = client.receive(String.class, Duration.ZERO);
            List<String> summaries = cluster.askAll(ServiceHost.Request.SUMMARY, String.class);
            return new Result(true, verify(status.calls(), expected, summaries), figures, warnings);
        } catch (IOException e) {
            String problem =
                    Logs.outOfMemory(cluster.logs()).orElse(e.getMessage()) + ", during " + phase;
            if (client != null) {
                try {
                    record(ask(client, ServiceClient.Request.STATUS));
                } catch (IOException clientFailure) {
                    problem += "; the client's figures are lost";
                }
            }
            return new Result(false, problem, figures, warnings());
        }
    }

    /** Returns what is wrong with the service's results, or {@code null}. */
    static @Nullable String verify(Calls.Totals calls, String expected, List<String> summaries) {
        if (calls.wrongResult() != null) {
            return calls.wrongResult();
        } else if (Set.copyOf(summaries).size() != 1) {
            return "the replicas differ: " + summaries;
        } else if (calls.failed() > 0) {
            return "calls failed, so the correct state is unknown; the replicas agree";
        }
        return expected.equals(summaries.get(0))
                ? null
                : "expected " + expected + ", but found " + summaries.get(0);
    }

    private ChildJvm setUp() throws IOException, InterruptedException {
        cluster.start(Launch.INITIAL_HOSTS, 1, 2, 3);
        cluster.awaitReady();
        ChildJvm client = cluster.startClient();
        cluster.settle();
        cluster.askAll(ServiceHost.Request.LEAD, Boolean.class);
        cluster.awaitReady();
        put(
                Figure.INITIAL_HEAP,
                Collections.max(cluster.askAll(ServiceHost.Request.MEASURE, Long.class)));
        cluster.poll();
        cluster.archiveSetupLogs();
        return client;
    }

    private void load(ChildJvm client) throws IOException, InterruptedException {
        phase = "the initial load";
        ask(client, ServiceClient.Request.START);
        long start = System.nanoTime();
        long longestRestart = 0;
        for (int step = 1; step <= Launch.INITIAL_HOSTS; step++) {
            cluster.pollUntil(start + step * stepNanos);
            phase = "the rolling restart";
            int node = Launch.INITIAL_HOSTS + 1 - step;
            long stopped = System.nanoTime();
            cluster.stop(node);
            cluster.start(Launch.NEW_HOST, node);
            cluster.awaitReady();
            longestRestart = Math.max(longestRestart, System.nanoTime() - stopped);
        }
        put(Figure.RESTART, longestRestart);
        cluster.pollUntil(start + 4 * stepNanos);
        phase = "the addition of a member";
        long added = System.nanoTime();
        cluster.start(Launch.NEW_HOST, Launch.NEW_HOST);
        cluster.awaitReady();
        cluster.ask(Launch.NEW_HOST, ServiceHost.Request.AWAIT_VOTER, Boolean.class);
        cluster.awaitReady();
        put(Figure.JOIN, System.nanoTime() - added);
        put(Figure.OVERRUN, Math.max(0, System.nanoTime() - start - 6 * stepNanos));
        phase = "the load on four hosts";
        cluster.pollUntil(start + 6 * stepNanos);
    }

    private void record(ServiceClient.Status client) {
        Calls.Totals calls = client.calls();
        Usage hosts = cluster.usage();
        long newHostBytes = cluster.usageOfNewHost().writtenBytes();
        putQuotient(
                Figure.WRITTEN,
                hosts.writtenBytes() - newHostBytes,
                Launch.INITIAL_HOSTS * calls.commandBytes());
        put(Figure.WRITTEN_BY_NEW_HOST, newHostBytes);
        put(Figure.HEAP, hosts.heapBytes());
        put(Figure.DIRECT, hosts.directBytes());
        put(Figure.RESIDENT, hosts.residentBytes());
        putQuotient(Figure.CPU, hosts.cpuNanos(), calls.calls());
        putQuotient(Figure.APPLY_CPU, hosts.applyCpuNanos(), calls.calls());
        if (hosts.timerCpuNanos() > 0) {
            putQuotient(Figure.TIMER_CPU, hosts.timerCpuNanos(), calls.calls());
        }
        put(Figure.CLIENT_HEAP, client.usage().heapBytes());
        put(Figure.CLIENT_DIRECT, client.usage().directBytes());
        putQuotient(Figure.CLIENT_CPU, client.usage().cpuNanos(), calls.calls());
        put(Figure.MEDIAN_CALL, calls.medianMicros());
        put(Figure.LONGEST_CALL, calls.longestMicros());
        put(Figure.CALLS, calls.calls());
        put(Figure.FAILED_CALLS, calls.failed());
    }

    private void recordFiles() throws IOException {
        long files = 0;
        long bytes = 0;
        long storeBytes = 0;
        for (int node = 1; node <= Launch.INITIAL_HOSTS; node++) {
            for (var file : DiskUsage.files(cluster.data(node)).entrySet()) {
                files++;
                bytes += file.getValue();
                storeBytes += file.getKey().toString().endsWith(".sst") ? file.getValue() : 0;
            }
        }
        putQuotient(Figure.FILES, files, Launch.INITIAL_HOSTS);
        putQuotient(Figure.DISK, bytes, Launch.INITIAL_HOSTS);
        if (storeBytes > 0) {
            putQuotient(Figure.STORE_DISK, storeBytes, Launch.INITIAL_HOSTS);
        }
    }

    private Map<String, Integer> warnings() throws IOException {
        Map<String, Integer> warnings = Logs.warnings(cluster.logs());
        put(Figure.WARNINGS, warnings.values().stream().mapToLong(Integer::longValue).sum());
        return warnings;
    }

    private void put(Figure figure, long value) {
        putQuotient(figure, value, 1);
    }

    private void putQuotient(Figure figure, long total, long count) {
        if (count > 0) {
            figures.put(figure, (double) total / count);
        }
    }

    private static ServiceClient.Status ask(ChildJvm client, ServiceClient.Request request)
            throws IOException, InterruptedException {
        client.checkAlive();
        client.send(request);
        return client.receive(ServiceClient.Status.class, Duration.ZERO);
    }
}
