package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.lockstep.examples.kv.Server;
import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.NodeStatus;
import dev.lockstep.raft.harness.cluster.Capability;
import dev.lockstep.raft.harness.cluster.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A node of a {@link ScriptedCluster}. */
public final class ScriptedNode {
    private final String name;
    private final Path data;
    private final LogFile log;
    private final ProcessCluster backend;
    private final LocalNode local;
    private final List<String> options;
    private List<String> wrapper = List.of();
    private volatile String classPath = System.getProperty("java.class.path");
    private volatile List<String> jvmOptions = List.of();
    private volatile String clusterName = "harness";

    ScriptedNode(String name, ProcessCluster backend, ScriptedCluster.Plan plan) {
        this.name = name;
        this.backend = backend;
        local = backend.node(name);
        Path parent = plan.elsewhere().get(name);
        data = parent == null ? local.data() : parent.resolve(name);
        options = plan.options();
        log = new LogFile(local.log());
    }

    public String name() {
        return name;
    }

    /** Returns the data directory, which the first start creates. */
    public Path data() {
        return data;
    }

    public LogFile log() {
        return log;
    }

    /** Sets the class path for later starts, which selects the version that the node runs. */
    public void setClassPath(String classPath) {
        this.classPath = classPath;
    }

    /** Sets further options of the JVM for later starts. */
    public void setJvmOptions(List<String> jvmOptions) {
        this.jvmOptions = List.copyOf(jvmOptions);
    }

    /** Sets the cluster name for later starts. A restored backup belongs to a new cluster. */
    public void setClusterName(String clusterName) {
        this.clusterName = clusterName;
    }

    /** Returns the port for Redis clients. */
    public int redisPort() {
        return local.clientAddress().getPort();
    }

    /** Returns a new client that connects on demand. */
    public NodeClient client() {
        return new NodeClient(name, redisPort());
    }

    /** Returns the node's status, or null if it does not respond. */
    public @Nullable NodeStatus status() {
        try (NodeClient client = client()) {
            return client.status();
        }
    }

    /** Waits until the node reports a matching status. */
    public NodeStatus awaitStatus(String what, Predicate<NodeStatus> wanted)
            throws InterruptedException {
        return Await.value(
                Await.DEFAULT_TIMEOUT,
                () -> name + " is not " + what + ": " + status(),
                () -> {
                    NodeStatus status = status();
                    return status != null && wanted.test(status) ? status : null;
                });
    }

    /** Waits until the node reports a fault. */
    public NodeStatus awaitFault() throws InterruptedException {
        return awaitStatus("reporting a fault", status -> !status.fault().isEmpty());
    }

    /** Waits until the node reports a full disk and no fault. */
    public void awaitDiskFull() throws InterruptedException {
        awaitStatus(
                "reporting a full disk and no fault",
                status -> status.diskFull().startsWith("DISK_FULL") && status.fault().isEmpty());
    }

    /** Waits until the node no longer reports a full disk. */
    public void awaitFreeSpace() throws InterruptedException {
        awaitStatus("reporting free disk space", status -> status.diskFull().isEmpty());
    }

    boolean isRunning() {
        return backend.isRunning(name);
    }

    long pid() {
        return local.process().pid();
    }

    public void kill() throws IOException, InterruptedException {
        backend.kill(name);
    }

    void stop() throws IOException, InterruptedException {
        backend.stop(name);
    }

    ActiveFault pause() throws IOException, InterruptedException {
        backend.pause(name);
        return new ActiveFault(() -> backend.resume(name));
    }

    ActiveFault inject(String calls, String effect) throws IOException, InterruptedException {
        return inject(calls, effect, List.of());
    }

    /** Injects a {@link SyscallFault}, or skips the test if this machine cannot. */
    ActiveFault inject(String calls, String effect, List<Path> files)
            throws IOException, InterruptedException {
        assume(Capability.FAILED_FSYNC);
        local.inject(new SyscallFault(calls, effect, files));
        return new ActiveFault(() -> backend.healDisk(name));
    }

    void assume(Capability capability) {
        backend.unsupported(capability)
                .ifPresent(
                        reason -> {
                            System.err.println("skipped: " + reason);
                            abort(reason);
                        });
    }

    /** Requests a thread dump and waits until it is in the log or the process has exited. */
    void dumpThreads() throws IOException, InterruptedException {
        backend.resume(name);
        local.process().signal("QUIT");
        // A heap summary ends the dump.
        Await.until(() -> "no thread dump", () -> !isRunning() || log.contains("Metaspace "));
    }

    /**
     * Starts the server without waiting for it.
     *
     * @param wrapper a command that executes the server in the same process, or empty
     */
    void launch(List<String> wrapper) throws IOException {
        this.wrapper = wrapper;
        backend.start(name);
    }

    List<String> command(NodeConfig config) {
        List<String> command = new ArrayList<>(wrapper);
        if (FakeClock.whyUnavailable().isEmpty()) {
            // No script moves a clock, and libfaketime slows every reading of it.
            command.addAll(List.of("env", "-u", "LD_PRELOAD"));
        }
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        if (classPath.equals(System.getProperty("java.class.path"))) {
            // Verifying this build's own classes only slows the start.
            command.addAll(
                    List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"));
        }
        command.addAll(jvmOptions);
        command.addAll(
                List.of(
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-XX:MetaspaceSize=256m",
                        "-XX:TieredStopAtLevel=1", // the processes are short-lived
                        "-ea",
                        "-cp",
                        classPath,
                        Server.class.getName(),
                        "--cluster=" + clusterName,
                        "--node=" + name,
                        "--peers=" + config.peerList(),
                        "--data=" + data,
                        "--redis-port=" + redisPort(),
                        "--election-timeout=" + ScriptedCluster.ELECTION_TIMEOUT.toMillis()));
        command.addAll(options);
        return command;
    }

    /**
     * Waits until the server responds.
     *
     * @throws AssertionError if it exits
     */
    void awaitResponsive() throws InterruptedException {
        Await.until(
                () -> name + " is not responding",
                () -> {
                    if (!isRunning()) {
                        throw new AssertionError(name + " has exited: " + log.tail(1));
                    }
                    return status() != null;
                });
    }

    /** Deletes the data directory. The node must be stopped. */
    public void wipe() {
        backend.wipe(name);
    }

    /** Renames the data directory, so that the node next starts with an empty one. */
    public void quarantine() throws IOException {
        assertThat(isRunning()).isFalse();
        int number = 1;
        while (Files.exists(quarantinePath(number))) {
            number++;
        }
        Files.move(data, quarantinePath(number));
    }

    private Path quarantinePath(int number) {
        return data.resolveSibling(name + ".aside" + number);
    }

    @Override
    public String toString() {
        return name;
    }
}
