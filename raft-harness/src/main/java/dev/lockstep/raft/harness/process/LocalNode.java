package dev.lockstep.raft.harness.process;

import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.NodeConfig;
import dev.lockstep.raft.harness.cluster.Version;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node's ports, files and clock, which outlast restarts, and its current process. */
final class LocalNode implements Closeable {
    private static final String JAVA_OPTIONS = "JAVA_TOOL_OPTIONS";

    private final String name;
    private final Path directory;
    private final FakeClock clock;
    private final ReservedPort raftPort;
    private final ReservedPort clientPort;
    private final List<NodeProcess> crashed = new CopyOnWriteArrayList<>();
    private final Set<SyscallFault> faults = new LinkedHashSet<>();
    private volatile @Nullable NodeProcess process;
    private @Nullable Tracer tracer;
    private Version version = Version.CURRENT;
    private boolean joining;
    private boolean closed;

    LocalNode(String name, Path directory) throws IOException {
        this.name = name;
        this.directory = directory.toAbsolutePath();
        clock = new FakeClock(this.directory.resolve(name + ".clock"));
        raftPort = new ReservedPort();
        clientPort = new ReservedPort();
    }

    Path data() {
        return directory.resolve(name);
    }

    Path log() {
        return directory.resolve(name + ".log");
    }

    InetSocketAddress raftAddress() {
        return raftPort.address();
    }

    InetSocketAddress clientAddress() {
        return clientPort.address();
    }

    FakeClock clock() {
        return clock;
    }

    void setVersion(Version version) {
        this.version = version;
    }

    void setJoining(boolean joining) {
        this.joining = joining;
    }

    boolean isRunning() {
        NodeProcess last = process;
        return last != null && last.isAlive();
    }

    /** Returns the latest process, which may have exited. */
    NodeProcess process() {
        NodeProcess last = process;
        if (last == null) {
            throw new IllegalStateException(name + " was never started");
        }
        return last;
    }

    List<String> unexpectedExits() {
        NodeProcess last = process;
        return Stream.concat(crashed.stream(), Stream.ofNullable(last))
                .distinct()
                .filter(NodeProcess::exitedUnexpectedly)
                .map(each -> name + " exited with status " + each.exitStatus() + "; see " + log())
                .toList();
    }

    synchronized void start(Application application, Map<String, InetSocketAddress> peers)
            throws IOException {
        if (closed) {
            throw new IOException("cannot start " + name + ": the cluster is closed");
        }
        NodeProcess last = process;
        if (last != null) {
            if (last.isAlive()) {
                return;
            }
            if (last.exitedUnexpectedly()) {
                crashed.add(last);
            }
            clock.cleanUpAfter(last.pid());
        }
        faults.clear();
        tracer = null;
        Files.createDirectories(data());
        InetSocketAddress client = clientAddress();
        NodeConfig config =
                new NodeConfig(
                        name,
                        data(),
                        client.getHostString(),
                        client.getPort(),
                        peers,
                        joining,
                        version);
        List<String> command = new ArrayList<>(application.launcher(version));
        command.addAll(application.arguments(config));
        Map<String, String> environment = new HashMap<>(application.environment(config));
        clock.addTo(environment);
        addJavaOptions(environment);
        process = NodeProcess.start(command, environment, log());
    }

    private void addJavaOptions(Map<String, String> environment) {
        String added = System.getProperty("lockstep.process.java-options." + name);
        if (added != null) {
            String present =
                    environment.getOrDefault(
                            JAVA_OPTIONS, System.getenv().getOrDefault(JAVA_OPTIONS, ""));
            environment.put(JAVA_OPTIONS, present + " " + added);
        }
    }

    void wipe() {
        if (isRunning()) {
            throw new IllegalStateException(
                    "cannot wipe " + name + " while it is running; stop it first");
        }
        Directories.delete(data());
    }

    /** Adds a fault, which lasts until it is healed or the process exits. */
    void inject(SyscallFault fault) throws IOException, InterruptedException {
        if (isRunning() && faults.add(fault)) {
            detach(); // a process can have only one tracer
            if (!fault.equals(SyscallFault.FULL_DISK)) {
                process().expectExit();
            }
            tracer = Tracer.attach(process(), faults, directory.resolve(name + ".strace"));
        }
    }

    void healDisk() throws IOException, InterruptedException {
        faults.clear();
        detach();
    }

    private void detach() throws IOException, InterruptedException {
        Tracer attached = tracer;
        tracer = null;
        if (attached != null) {
            attached.detach();
        }
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        boolean interrupted = Thread.interrupted();
        try (raftPort;
                clientPort) {
            NodeProcess last = process;
            if (last != null) {
                last.kill();
                clock.cleanUpAfter(last.pid());
            }
        } catch (InterruptedException e) {
            interrupted = true; // the signal has been sent
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
