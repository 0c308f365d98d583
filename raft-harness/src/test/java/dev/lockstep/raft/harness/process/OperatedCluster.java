package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.cli.Main;
import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.NodeConfig;
import dev.lockstep.raft.harness.cluster.Version;
import dev.lockstep.raft.harness.kv.KvApplication;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Key-value servers with admin endpoints, and the {@code lockstep} command to operate them. */
final class OperatedCluster implements AutoCloseable {
    private static final Path JAR = Path.of("../raft-cli/target/lockstep.jar");

    private final String name;
    private final List<String> initialVoters;
    private final Path directory;
    private final Path token;
    private final ProcessCluster processes;
    private final Map<String, ReservedPort> adminPorts = new TreeMap<>();
    private final Set<String> deployed = new TreeSet<>();
    private final StringBuilder transcript = new StringBuilder();

    /** Reserves ports for the nodes, and starts none. */
    OperatedCluster(Path parent, String name, List<String> nodes, List<String> initialVoters)
            throws IOException, InterruptedException {
        this.name = name;
        this.initialVoters = initialVoters;
        directory = Files.createDirectory(parent.resolve(name));
        token = Files.writeString(directory.resolve("token"), UUID.randomUUID() + "\n");
        processes = ProcessCluster.create(new Servers(), nodes, directory);
        for (String node : nodes) {
            adminPorts.put(node, new ReservedPort());
        }
    }

    ProcessCluster processes() {
        return processes;
    }

    NodeClient client(String node) {
        return new NodeClient(node, processes.clientAddress(node).getPort());
    }

    /**
     * Starts the nodes and waits for their endpoints. Their peers are the nodes deployed so far.
     */
    void start(String... nodes) throws IOException, InterruptedException {
        deployed.addAll(List.of(nodes));
        for (String node : nodes) {
            processes.start(node);
        }
        for (String node : nodes) {
            Await.until(
                    () -> node + " has no admin endpoint",
                    () -> {
                        assertThat(processes.unexpectedExits()).isEmpty();
                        return isListening(node);
                    });
        }
    }

    private boolean isListening(String node) {
        try (Socket socket = new Socket()) {
            socket.connect(adminPorts.get(node).address());
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Kills the node and deletes its data. */
    void destroy(String node) throws IOException, InterruptedException {
        processes.kill(node);
        processes.wipe(node);
        deployed.remove(node);
    }

    /** Runs a command that must succeed, and returns its standard output. */
    String lockstep(String... arguments) {
        return lockstep(0, arguments);
    }

    String lockstep(int expectedExitCode, String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        String[] bounded =
                Stream.concat(Stream.of(arguments), Stream.of("--timeout=60s"))
                        .toArray(String[]::new);
        int exitCode = Main.run(environment(), new PrintWriter(out), new PrintWriter(err), bounded);
        String step = "$ lockstep " + String.join(" ", arguments) + "\n" + err + out;
        step.lines().limit(10).forEach(line -> transcript.append(line).append("\n"));
        assertThat(exitCode).as("exit code of %s", step).isEqualTo(expectedExitCode);
        return out.toString();
    }

    /** Runs a command that must succeed, from a copy of the jar outside the checkout. */
    void lockstepJar(String... arguments) throws IOException, InterruptedException {
        Path jar =
                Files.copy(
                        JAR,
                        directory.resolve("lockstep.jar"),
                        StandardCopyOption.REPLACE_EXISTING);
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        ProcessBuilder command =
                new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-jar",
                        jar.toString());
        command.command().addAll(List.of(arguments));
        command.environment().putAll(environment());
        transcript.append(Programs.run(command.directory(directory.toFile())));
    }

    /** Lists all endpoints, so the command has to skip those that are down. */
    private Map<String, String> environment() {
        String endpoints =
                adminPorts.values().stream()
                        .map(port -> "127.0.0.1:" + port.address().getPort())
                        .collect(Collectors.joining(","));
        return Map.of(
                "LOCKSTEPCTL_ENDPOINTS", endpoints, "LOCKSTEPCTL_TOKEN_FILE", token.toString());
    }

    /** Returns the commands so far and the nodes' last log lines, for a failure report. */
    String report() {
        return transcript
                + deployed.stream()
                        .map(
                                node ->
                                        "\n--- "
                                                + node
                                                + "\n"
                                                + new LogFile(processes.node(node).log()).tail(15))
                        .collect(Collectors.joining());
    }

    @Override
    public void close() throws IOException {
        processes.close();
        for (ReservedPort port : adminPorts.values()) {
            port.close();
        }
    }

    private final class Servers implements Application {
        @Override
        public List<String> launcher(Version version) {
            String[] classPath =
                    System.getProperty("java.class.path").split(File.pathSeparator, -1);
            List<String> command =
                    new ArrayList<>(
                            new KvApplication(
                                            Stream.of(classPath).map(Path::of).toList(), List.of())
                                    .launcher(version));
            // Starting JVMs takes most of the time, and libfaketime and verification slow it down.
            command.addAll(
                    1,
                    List.of(
                            "-XX:MetaspaceSize=256m",
                            "-XX:+UnlockDiagnosticVMOptions",
                            "-XX:-BytecodeVerificationRemote"));
            command.addAll(0, List.of("env", "-u", "LD_PRELOAD"));
            return command;
        }

        @Override
        public List<String> arguments(NodeConfig node) {
            // The server requires the initial voters among its peers, even after they have left.
            String peers =
                    Stream.concat(initialVoters.stream(), deployed.stream())
                            .distinct()
                            .map(
                                    peer ->
                                            peer
                                                    + "=127.0.0.1:"
                                                    + processes.node(peer).raftAddress().getPort())
                            .collect(Collectors.joining(","));
            return List.of(
                    "--cluster=" + name,
                    "--node=" + node.name(),
                    "--peers=" + peers,
                    "--founders=" + String.join(",", initialVoters),
                    "--data=" + node.dataDirectory(),
                    "--redis-port=" + node.clientPort(),
                    "--http-port=" + adminPorts.get(node.name()).address().getPort(),
                    // Small sizes make new members catch up from a snapshot.
                    "--segment-bytes=128KiB",
                    "--snapshot-bytes=64KiB",
                    "--kept-log-bytes=4KiB");
        }

        @Override
        public Map<String, String> environment(NodeConfig node) {
            return Map.of("LOCKSTEP_ADMIN_TOKEN_FILE", token.toString());
        }

        @Override
        public boolean isReady(InetSocketAddress node) {
            throw new UnsupportedOperationException("use lockstep status");
        }

        @Override
        public OptionalLong leaderTerm(InetSocketAddress node) {
            throw new UnsupportedOperationException("use lockstep status");
        }
    }
}
