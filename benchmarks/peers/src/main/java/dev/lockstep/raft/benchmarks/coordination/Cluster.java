package dev.lockstep.raft.benchmarks.coordination;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Three server processes of one system, and a fourth process for its clients. */
final class Cluster implements AutoCloseable {
    private static final int SERVERS = 3;

    private final List<ChildJvm> processes = new ArrayList<>();

    void start(Product system, Path directory, List<String> jvmFlags, int clients, int connections)
            throws IOException, InterruptedException {
        String ports = Ports.allocate(SERVERS);
        for (int i = 0; i < SERVERS; i++) {
            Path home = directory.resolve("server-" + i);
            processes.add(launch(home, jvmFlags, system.name(), ports, "server", "" + i));
        }
        for (ChildJvm server : processes) {
            server.awaitReady();
        }
        String[] arguments = {system.name(), ports, "clients", "" + clients, "" + connections};
        processes.add(launch(directory.resolve("clients"), jvmFlags, arguments));
        processes.get(SERVERS).awaitReady();
    }

    Result run(String workload, Duration length) throws IOException, InterruptedException {
        Result result =
                workload.equals(WriteWorkload.EMBEDDED) || MemberWorkloads.NAMES.contains(workload)
                        ? runOnServer(workload, length)
                        : runOn(processes.get(SERVERS), workload, length);
        for (ChildJvm process : processes) {
            process.checkAlive();
        }
        return result;
    }

    /** Servers with another role return an empty result at once. */
    private Result runOnServer(String workload, Duration length)
            throws IOException, InterruptedException {
        Result result = runOn(processes.get(0), workload, length);
        for (int i = 1; i < SERVERS && result.perSecond() == 0; i++) {
            result = runOn(processes.get(i), workload, length);
        }
        return result;
    }

    private static ChildJvm launch(Path home, List<String> jvmFlags, String... arguments)
            throws IOException {
        return new ChildJvm(home, jvmFlags, ChildJvm.ownClassPath(), Worker.class, arguments);
    }

    private static Result runOn(ChildJvm process, String workload, Duration length)
            throws IOException, InterruptedException {
        process.send(new Worker.Request(workload, length.toMillis()));
        return process.receive(Result.class, length);
    }

    @Override
    public void close() {
        ChildJvm.stopAll(processes);
    }
}
