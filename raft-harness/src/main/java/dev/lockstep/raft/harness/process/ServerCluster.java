package dev.lockstep.raft.harness.process;

import dev.lockstep.raft.harness.Await;
import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.NodeStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A cluster of key-value server processes on this machine. */
public final class ServerCluster implements AutoCloseable {
    /** The election timeout of every node. */
    public static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

    private static final int PORT_ATTEMPTS = 5;

    private final List<ServerNode> nodes;
    private final String peers;

    private ServerCluster(List<ServerNode> nodes) {
        this.nodes = List.copyOf(nodes);
        this.peers = nodes.stream().map(ServerNode::peer).collect(Collectors.joining(","));
    }

    /**
     * Starts nodes n1, n2, … and waits for a leader.
     *
     * @param directory an empty or missing directory for the nodes' data and logs
     */
    public static ServerCluster start(Path directory, int size)
            throws IOException, InterruptedException {
        return start(directory, size, new Plan());
    }

    /**
     * Test-specific cluster settings.
     *
     * @param elsewhere alternative parent directories for data, by node name
     * @param options extra command-line options for every server
     */
    public record Plan(Map<String, Path> elsewhere, List<String> options) {
        public Plan {
            elsewhere = Map.copyOf(elsewhere);
            options = List.copyOf(options);
        }

        /** Creates a plan with the default data directories. */
        public Plan(String... options) {
            this(Map.of(), List.of(options));
        }
    }

    /** As {@link #start(Path, int)}, with the given settings. */
    public static ServerCluster start(Path directory, int size, Plan plan)
            throws IOException, InterruptedException {
        return start(directory, size, plan, node -> {});
    }

    /** As {@link #start(Path, int, Plan)}, and configures each node before its first start. */
    public static ServerCluster start(
            Path directory, int size, Plan plan, Consumer<ServerNode> setUp)
            throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            // Keep the data and logs of failed attempts for debugging.
            ServerCluster cluster = prepare(directory, "try" + attempt, size, plan);
            try {
                cluster.nodes.forEach(setUp);
                cluster.startAll();
                cluster.awaitLeader();
                return cluster;
            } catch (ServerNode.PortInUse e) {
                cluster.close();
                if (attempt == PORT_ATTEMPTS) {
                    throw e;
                }
            } catch (AssertionError | RuntimeException | InterruptedException e) {
                e.addSuppressed(new AssertionError(cluster.report()));
                cluster.close();
                throw e;
            }
        }
    }

    private static ServerCluster prepare(Path directory, String attempt, int size, Plan plan)
            throws IOException {
        Path logs = Files.createDirectories(directory.resolve(attempt));
        List<ServerNode> nodes = new ArrayList<>();
        for (int i = 1; i <= size; i++) {
            String name = "n" + i;
            Path data = plan.elsewhere().getOrDefault(name, directory).resolve(attempt);
            nodes.add(new ServerNode(name, logs, data.resolve(name), plan.options()));
        }
        return new ServerCluster(nodes);
    }

    public List<ServerNode> nodes() {
        return nodes;
    }

    /** Returns all nodes except the given one. */
    public List<ServerNode> others(ServerNode node) {
        return nodes.stream().filter(each -> each != node).toList();
    }

    /** Starts a stopped node and waits until it responds. */
    public void start(ServerNode node) throws InterruptedException {
        node.launch(peers);
        node.awaitResponsive();
    }

    /** Starts a stopped node without waiting, for tests in which startup may fail. */
    public void launch(ServerNode node) {
        node.launch(peers);
    }

    /**
     * As {@link #launch(ServerNode)}, and injects a fault on the given files until the process
     * exits.
     *
     * @param call the system call
     * @param what the fault, in the syntax after the first colon of strace's {@code -e inject}
     */
    public void launch(ServerNode node, String call, String what, List<Path> files) {
        node.launch(Strace.prefix(call, what, files), peers);
    }

    /** Starts all nodes, which must be stopped, and waits until they respond. */
    public void startAll() throws InterruptedException {
        nodes.forEach(node -> node.launch(peers));
        for (ServerNode node : nodes) {
            node.awaitResponsive();
        }
    }

    /** Sends SIGKILL to all nodes at nearly the same time and waits until they exit. */
    public void killAll() throws InterruptedException {
        nodes.forEach(node -> node.process().signalKill());
        for (ServerNode node : nodes) {
            node.process().kill();
        }
    }

    /** Waits until all nodes agree on the leader and term. */
    public ServerNode awaitLeader() throws InterruptedException {
        return awaitLeader(nodes);
    }

    /** Waits until the given nodes agree on the term and on a leader among them. */
    public ServerNode awaitLeader(List<ServerNode> among) throws InterruptedException {
        return Await.value(
                Await.DEFAULT_TIMEOUT,
                () -> "no leader among " + among + ": " + statusOf(among),
                () -> leaderOf(among));
    }

    private static @Nullable ServerNode leaderOf(List<ServerNode> among) {
        List<NodeStatus> seen = statusOf(among);
        if (seen.size() < among.size()
                || seen.stream().map(NodeStatus::term).distinct().count() != 1) {
            return null;
        }
        return among.stream()
                .filter(node -> seen.stream().allMatch(s -> s.leader().equals(node.name())))
                .findFirst()
                .orElse(null);
    }

    /** Omits nodes that do not respond. */
    private static List<NodeStatus> statusOf(List<ServerNode> among) {
        return among.stream().map(ServerNode::status).filter(Objects::nonNull).toList();
    }

    /** Transfers leadership to the node. */
    public void transferTo(ServerNode node) throws InterruptedException {
        transferTo(node, nodes);
    }

    /** Transfers leadership to the node while only the given nodes are running. */
    public void transferTo(ServerNode node, List<ServerNode> running) throws InterruptedException {
        Await.until(
                () -> node + " did not become the leader: " + statusOf(nodes),
                () -> {
                    ServerNode leader = awaitLeader(running);
                    if (leader != node) {
                        send(leader, "RAFT.TRANSFER", node.name());
                    }
                    return leader == node;
                });
    }

    /**
     * Replaces the node's old incarnation in the membership with its current one. A node rejoins
     * this way after losing its directory or its durable state.
     */
    public void replace(ServerNode node) throws InterruptedException {
        Await.until(
                () -> node + " did not rejoin: " + statusOf(nodes),
                () -> {
                    NodeStatus status = node.status();
                    boolean isMember = status != null && status.fault().isEmpty();
                    if (!isMember) {
                        send(awaitLeader(others(node)), "RAFT.MEMBERS", "REPLACE", node.name());
                    }
                    return isMember;
                });
    }

    /** Ignores the outcome; callers poll for the effect and retry. */
    private static void send(ServerNode node, String... words) {
        try (NodeClient client = node.client()) {
            client.command(words);
        }
    }

    /** Waits until the node has applied the highest commit index that any node reports now. */
    public void awaitCaughtUp(ServerNode node) throws InterruptedException {
        long goal = statusOf(nodes).stream().mapToLong(NodeStatus::commit).max().orElse(0);
        Await.until(
                () -> node + " did not reach index " + goal + ": " + node.status(),
                () -> {
                    NodeStatus status = node.status();
                    return status != null && status.applied() >= goal;
                });
    }

    /** Returns the highest term that any node reports. */
    public long term() {
        return statusOf(nodes).stream().mapToLong(NodeStatus::term).max().orElse(0);
    }

    /** Returns each node's status and last log lines, for a failure report. */
    public String report() {
        StringBuilder text = new StringBuilder();
        for (ServerNode node : nodes) {
            text.append(String.format("%n--- %s: %s%n", node, node.status()))
                    .append(String.format("--- last lines of %s:%n", node.log().path()))
                    .append(node.log().tail(REPORTED_LINES));
        }
        return text.toString();
    }

    private static final int REPORTED_LINES = 60;

    /** Writes a thread dump to the log of every running node. */
    public void dumpThreads() throws InterruptedException {
        for (ServerNode node : nodes) {
            if (node.process().isAlive()) {
                node.process().dumpThreads();
            }
        }
    }

    @Override
    public void close() throws IOException {
        for (ServerNode node : nodes) {
            node.close();
        }
    }
}
