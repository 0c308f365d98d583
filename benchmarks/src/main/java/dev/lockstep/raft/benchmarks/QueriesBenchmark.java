package dev.lockstep.raft.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Measures write latency beside a slow query, with one group on three local host processes and the
 * clients in the leader's process. The argument is an empty directory.
 *
 * <p>It sends 500 writes per second from the leader's process, beside one client that repeats a 100
 * ms query. Three interleaved rounds run no query, a query on the apply thread, and a concurrent
 * query that computes or blocks. Latency counts from the time at which a write was due.
 */
public final class QueriesBenchmark {
    private QueriesBenchmark() {}

    /** Runs the benchmark. */
    public static void main(String[] arguments) throws IOException {
        Path directory = Files.createDirectories(Path.of(arguments[0]));
        List<HostProcess> hosts = HostProcess.three(QueriesHost.class, directory);
        String leader = hosts.get(0).ask("leader");
        HostProcess host =
                hosts.stream().filter(each -> each.node().equals(leader)).findAny().orElseThrow();
        System.out.println("| 100 ms query | Write p50 (ms) | Write p99 (ms) | Writes | Queries |");
        System.out.println("| --- | --- | --- | --- | --- |");
        System.out.println(host.ask("measure").replace('\t', '\n'));
    }
}
