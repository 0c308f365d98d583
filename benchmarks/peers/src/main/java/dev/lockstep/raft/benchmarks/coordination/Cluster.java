package dev.lockstep.raft.benchmarks.coordination;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Three server processes of one system, and a fourth process for its clients. */
final class Cluster implements AutoCloseable {
    private static final int SERVERS = 3;

    private final List<WorkerProcess> processes = new ArrayList<>();

    void start(Product system, Path directory, List<String> jvmFlags, int clients, int connections)
            throws IOException, InterruptedException {
        String ports = Ports.allocate(SERVERS);
        for (int i = 0; i < SERVERS; i++) {
            Path home = directory.resolve("server-" + i);
            processes.add(
                    new WorkerProcess(home, jvmFlags, system.name(), ports, "server", "" + i));
        }
        for (WorkerProcess server : processes) {
            server.awaitReady();
        }
        String[] arguments = {system.name(), ports, "clients", "" + clients, "" + connections};
        processes.add(new WorkerProcess(directory.resolve("clients"), jvmFlags, arguments));
        processes.get(SERVERS).awaitReady();
    }

    Result run(String workload, Duration length) throws IOException, InterruptedException {
        Result result =
                workload.equals(WriteWorkload.EMBEDDED)
                        ? runOnLeader(workload, length)
                        : processes.get(SERVERS).run(workload, length);
        for (WorkerProcess process : processes) {
            process.checkAlive();
        }
        return result;
    }

    /** Followers return an empty result at once. */
    private Result runOnLeader(String workload, Duration length)
            throws IOException, InterruptedException {
        Result result = processes.get(0).run(workload, length);
        for (int i = 1; i < SERVERS && result.perSecond() == 0; i++) {
            result = processes.get(i).run(workload, length);
        }
        return result;
    }

    @Override
    public void close() {
        processes.stream().map(WorkerProcess::stop).toList().forEach(CompletableFuture::join);
    }
}
