package dev.lockstep.raft.harness.process;

import dev.lockstep.examples.kv.Server;
import dev.lockstep.raft.harness.Await;
import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.NodeStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A cluster node, which keeps its name, ports and data directory across process restarts. */
public final class ServerNode implements AutoCloseable {
    private final String name;
    private final Path data;
    private final LogFile log;
    private final ReservedPort raftPort;
    private final ReservedPort redisPort;
    private final List<String> options;
    private volatile @Nullable ServerProcess process;
    private volatile String classPath = System.getProperty("java.class.path");
    private volatile String clusterName = "harness";

    /**
     * @param directory the directory for the log file
     * @param data the data directory
     * @param options extra command-line options
     */
    ServerNode(String name, Path directory, Path data, List<String> options) throws IOException {
        this.name = name;
        this.data = data;
        this.options = options;
        this.log = new LogFile(directory.resolve(name + ".log"));
        this.raftPort = new ReservedPort();
        this.redisPort = new ReservedPort();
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

    /** Sets the cluster name for later starts. A restored backup belongs to a new cluster. */
    public void setClusterName(String clusterName) {
        this.clusterName = clusterName;
    }

    /** Returns the port for Redis clients. */
    public int redisPort() {
        return redisPort.number();
    }

    /** Returns this node's entry for {@code --peers}. */
    String peer() {
        return name + "=127.0.0.1:" + raftPort.number();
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

    /** Returns the most recently started process, which may have exited. */
    public ServerProcess process() {
        ServerProcess last = process;
        if (last == null) {
            throw new IllegalStateException(name + " was never started");
        }
        return last;
    }

    /**
     * Starts the server without waiting for it.
     *
     * @param peers the value of {@code --peers}
     */
    void launch(String peers) {
        launch(List.of(), peers);
    }

    /**
     * @param before a wrapper command that executes the server in the same process
     */
    void launch(List<String> before, String peers) {
        List<String> command = new ArrayList<>(before);
        command.addAll(
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1", // the processes are short-lived
                        "-ea",
                        "-cp",
                        classPath,
                        Server.class.getName(),
                        "--cluster=" + clusterName,
                        "--node=" + name,
                        "--peers=" + peers,
                        "--data=" + data,
                        "--redis-port=" + redisPort(),
                        "--election-timeout=" + ServerCluster.ELECTION_TIMEOUT.toMillis(),
                        "--exit-with-stdin"));
        command.addAll(options);
        try {
            process = ServerProcess.start(command, log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Waits until the server responds.
     *
     * @throws PortInUse if it exited because one of its ports was taken
     * @throws AssertionError if it exited for another reason
     */
    void awaitResponsive() throws InterruptedException {
        Await.until(
                () -> name + " is not responding",
                () -> {
                    if (!process().isAlive()) {
                        throwExited();
                    }
                    return status() != null;
                });
    }

    private void throwExited() {
        String last = log.tail(1);
        // Upgrade tests also run the released server, which prints "can't".
        if (last.contains("cannot listen") || last.contains("can't listen")) {
            throw new PortInUse(last);
        }
        throw new AssertionError(name + " has exited: " + last);
    }

    /** Deletes the data directory. The node must be stopped. */
    public void wipe() {
        checkIsDown();
        Directories.delete(data);
    }

    /** Renames the data directory, so that the node next starts with an empty one. */
    public void quarantine() throws IOException {
        checkIsDown();
        int number = 1;
        while (Files.exists(quarantinePath(number))) {
            number++;
        }
        Files.move(data, quarantinePath(number));
    }

    private Path quarantinePath(int number) {
        return data.resolveSibling(name + ".aside" + number);
    }

    private void checkIsDown() {
        if (process().isAlive()) {
            throw new IllegalStateException(name + " is still running");
        }
    }

    /** Kills the server and releases its ports. */
    @Override
    public void close() throws IOException {
        ServerProcess last = process;
        if (last != null) {
            try {
                last.kill();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        raftPort.close();
        redisPort.close();
    }

    @Override
    public String toString() {
        return name;
    }

    /** Another process took one of the node's ports. A retry with other ports may succeed. */
    static final class PortInUse extends RuntimeException {
        private static final long serialVersionUID = 1;

        PortInUse(String message) {
            super(message);
        }
    }
}
