package dev.lockstep.raft.benchmarks.coordination;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.benchmarks.replication.CpuTime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Three server processes of one system, and a fourth process for its clients. */
final class Cluster implements AutoCloseable {
    private static final int SERVERS = 3;

    private final List<ChildJvm> processes = new ArrayList<>();

    void start(Subject system, Path directory, List<String> jvmFlags, int clients, int connections)
            throws IOException, InterruptedException {
        String product = system.product().name();
        String classPath = system.classPath();
        String ports = Ports.allocate(SERVERS);
        for (int i = 0; i < SERVERS; i++) {
            Path home = directory.resolve("server-" + i);
            processes.add(launch(home, jvmFlags, classPath, product, ports, "server", "" + i));
        }
        for (ChildJvm server : processes) {
            server.awaitReady();
        }
        String[] arguments = {product, ports, "clients", "" + clients, "" + connections};
        processes.add(launch(directory.resolve("clients"), jvmFlags, classPath, arguments));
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

    /** Returns the syncs per second of an average server, while the clients make no calls. */
    double idleSyncsPerSecond(Duration length) throws IOException, InterruptedException {
        run(Worker.FIRST_LOCKS, Worker.KEEP_ALIVE_PERIOD);
        Thread.sleep(Worker.KEEP_ALIVE_PERIOD.toMillis());
        long before = syncs();
        long startNanos = System.nanoTime();
        Thread.sleep(length.toMillis());
        return (syncs() - before) * 1e9 / (System.nanoTime() - startNanos) / SERVERS;
    }

    private long syncs() throws IOException, InterruptedException {
        long total = 0;
        for (ChildJvm server : processes.subList(0, SERVERS)) {
            server.send(new Worker.Request(Worker.SYNCS, 0));
            total += server.receive(Long.class, Duration.ZERO);
        }
        return total;
    }

    CpuTime cpuTime() throws IOException {
        return CpuTime.of(processes.stream().flatMap(each -> each.processes().stream()).toList());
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

    private static ChildJvm launch(
            Path home, List<String> jvmFlags, String classPath, String... arguments)
            throws IOException {
        return new ChildJvm(home, jvmFlags, classPath, Worker.class, arguments);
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
