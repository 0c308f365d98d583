package dev.lockstep.raft.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Measures write latency beside a slow query, with one group on three local host processes and the
 * clients in the leader's process. The argument is an empty directory.
 */
public final class QueriesBenchmark {
    private QueriesBenchmark() {}

    /** Runs the benchmark. */
    public static void main(String[] arguments) throws IOException {
        Path directory = Files.createDirectories(Path.of(arguments[0]));
        List<HostProcess> hosts = HostProcess.three(QueriesHost.class, directory);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> hosts.forEach(HostProcess::kill)));
        hosts.get(0).send("leader");
        String leader = hosts.get(0).response();
        HostProcess host =
                hosts.stream().filter(each -> each.node().equals(leader)).findAny().orElseThrow();
        host.send("measure");
        System.out.println("| 100 ms query | Write p50 (ms) | Write p99 (ms) | Writes | Queries |");
        System.out.println("| --- | --- | --- | --- | --- |");
        for (int i = 0; i < QueriesHost.Mode.values().length; i++) {
            System.out.println(host.response());
        }
    }
}
