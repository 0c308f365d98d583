package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.NodeStatus;
import dev.lockstep.raft.harness.client.StateDigest;
import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.NodeConfig;
import dev.lockstep.raft.harness.cluster.Version;
import dev.lockstep.raft.harness.kv.KvApplication;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Key-value servers on the process backend, for tests that script their faults step by step. */
public final class ScriptedCluster implements AutoCloseable {
    /** The election timeout of every node. */
    public static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

    private final Path directory;
    private final ProcessCluster backend;
    private final List<ScriptedNode> nodes;

    private ScriptedCluster(Path directory, int size, Plan plan)
            throws IOException, InterruptedException {
        this.directory = Files.createDirectories(directory);
        List<String> names = IntStream.rangeClosed(1, size).mapToObj(i -> "n" + i).toList();
        backend = ProcessCluster.create(new Servers(), names, directory);
        nodes = names.stream().map(name -> new ScriptedNode(name, backend, plan)).toList();
    }

    /** Gives each node a command line of its own. */
    private final class Servers implements Application {
        private final Application probes = new KvApplication(List.of(), List.of());

        @Override
        public List<String> launcher(Version version) {
            return List.of();
        }

        @Override
        public List<String> arguments(NodeConfig config) {
            return node(config.name()).command(config);
        }

        @Override
        public boolean isReady(InetSocketAddress node) throws IOException {
            return probes.isReady(node);
        }

        @Override
        public OptionalLong leaderTerm(InetSocketAddress node) throws IOException {
            return probes.leaderTerm(node);
        }
    }

    /**
     * Starts nodes n1, n2, … and waits for a leader.
     *
     * @param directory an empty or missing directory for the nodes' data and logs
     */
    public static ScriptedCluster start(Path directory, int size)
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
    public static ScriptedCluster start(Path directory, int size, Plan plan)
            throws IOException, InterruptedException {
        return start(directory, size, plan, node -> {});
    }

    /** As {@link #start(Path, int, Plan)}, and configures each node before its first start. */
    public static ScriptedCluster start(
            Path directory, int size, Plan plan, Consumer<ScriptedNode> setUp)
            throws IOException, InterruptedException {
        ScriptedCluster cluster = new ScriptedCluster(directory, size, plan);
        try {
            cluster.nodes.forEach(setUp);
            cluster.startAll();
            cluster.awaitLeader();
            return cluster;
        } catch (AssertionError | Exception e) {
            try (cluster) {
                e.addSuppressed(new AssertionError(cluster.report()));
                throw e;
            }
        }
    }

    ProcessCluster backend() {
        return backend;
    }

    ScriptedNode node(String name) {
        return nodes.get(backend.nodes().indexOf(name));
    }

    /** Starts all workloads on all nodes. */
    public RecordedLoad startLoad() throws IOException {
        return startLoad(RecordedLoad.OPERATIONS_PER_SECOND);
    }

    public RecordedLoad startLoad(int operationsPerSecond) throws IOException {
        return new RecordedLoad(backend, directory.resolve("history.ndjson"), operationsPerSecond);
    }

    public List<ScriptedNode> nodes() {
        return nodes;
    }

    /** Returns all nodes except the given one. */
    public List<ScriptedNode> others(ScriptedNode node) {
        return nodes.stream().filter(each -> each != node).toList();
    }

    /** Starts a stopped node and waits until it responds. */
    public void start(ScriptedNode node) throws IOException, InterruptedException {
        launch(node);
        node.awaitResponsive();
    }

    /** Starts a stopped node without waiting, for tests in which startup may fail. */
    public void launch(ScriptedNode node) throws IOException {
        node.launch(List.of());
    }

    /**
     * As {@link #launch(ScriptedNode)}, and injects a fault on the given files until the process
     * exits.
     *
     * @param call the system call
     * @param what the fault, in the syntax after the first colon of strace's {@code -e inject}
     */
    public void launch(ScriptedNode node, String call, String what, List<Path> files)
            throws IOException {
        List<String> strace = Tracer.command(List.of(new SyscallFault(call, what, files)));
        strace.add("--daemonize=grandchild"); // the server remains the direct child
        node.launch(strace);
    }

    /** Starts all nodes, which must be stopped, and waits until they respond. */
    public void startAll() throws IOException, InterruptedException {
        for (ScriptedNode node : nodes) {
            launch(node);
        }
        for (ScriptedNode node : nodes) {
            node.awaitResponsive();
        }
    }

    /** Sends SIGKILL to all nodes at nearly the same time and waits until they exit. */
    public void killAll() throws IOException, InterruptedException {
        nodes.forEach(node -> backend.node(node.name()).process().signalKill());
        for (ScriptedNode node : nodes) {
            node.kill();
        }
    }

    /** Waits until all nodes agree on the leader and term. */
    public ScriptedNode awaitLeader() throws InterruptedException {
        return awaitLeader(nodes);
    }

    /** Waits until the given nodes agree on the term and on a leader among them. */
    public ScriptedNode awaitLeader(List<ScriptedNode> among) throws InterruptedException {
        return Await.value(
                Await.DEFAULT_TIMEOUT,
                () -> "no leader among " + among + ": " + statusOf(among),
                () -> leaderOf(among));
    }

    private static @Nullable ScriptedNode leaderOf(List<ScriptedNode> among) {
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
    private static List<NodeStatus> statusOf(List<ScriptedNode> among) {
        return among.stream().map(ScriptedNode::status).filter(Objects::nonNull).toList();
    }

    /** Transfers leadership to the node. */
    public void transferTo(ScriptedNode node) throws InterruptedException {
        transferTo(node, nodes);
    }

    /** Transfers leadership to the node while only the given nodes are running. */
    public void transferTo(ScriptedNode node, List<ScriptedNode> running)
            throws InterruptedException {
        Await.until(
                () -> node + " did not become the leader: " + statusOf(nodes),
                () -> {
                    ScriptedNode leader = awaitLeader(running);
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
    public void replace(ScriptedNode node) throws InterruptedException {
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
    private static void send(ScriptedNode node, String... words) {
        try (NodeClient client = node.client()) {
            client.command(words);
        }
    }

    /** Waits until the node has applied the highest commit index that any node reports now. */
    public void awaitCaughtUp(ScriptedNode node) throws InterruptedException {
        long goal = statusOf(nodes).stream().mapToLong(NodeStatus::commit).max().orElse(0);
        Await.until(
                () -> node + " did not reach index " + goal + ": " + node.status(),
                () -> {
                    NodeStatus status = node.status();
                    return status != null && status.applied() >= goal;
                });
    }

    /**
     * Waits until the nodes have applied the same index. States at the same index must never
     * differ.
     */
    static StateDigest awaitEqual(List<ScriptedNode> nodes) throws InterruptedException {
        Map<Long, StateDigest> byIndex = new HashMap<>();
        return Await.value(
                Await.DEFAULT_TIMEOUT,
                () -> "the replicas did not reach the same index: " + statusOf(nodes),
                () -> {
                    Set<StateDigest> states = new HashSet<>();
                    for (ScriptedNode node : nodes) {
                        try (NodeClient client = node.client()) {
                            StateDigest state = client.digest();
                            if (state == null) {
                                return null;
                            }
                            byIndex.putIfAbsent(state.index(), state);
                            assertThat(state.sha256())
                                    .as("the state of %s at index %d", node, state.index())
                                    .isEqualTo(byIndex.get(state.index()).sha256());
                            states.add(state);
                        }
                    }
                    return states.size() == 1 ? states.iterator().next() : null;
                });
    }

    /** Returns the highest term that any node reports. */
    public long term() {
        return statusOf(nodes).stream().mapToLong(NodeStatus::term).max().orElse(0);
    }

    /** Returns each node's status and last log lines, for a failure report. */
    public String report() {
        StringBuilder text = new StringBuilder();
        for (ScriptedNode node : nodes) {
            text.append(String.format("%n--- %s: %s%n", node, node.status()))
                    .append(String.format("--- last lines of %s:%n", node.log().path()))
                    .append(node.log().tail(REPORTED_LINES));
        }
        return text.toString();
    }

    private static final int REPORTED_LINES = 60;

    /** Writes a thread dump to the log of every running node. */
    public void dumpThreads() throws IOException, InterruptedException {
        for (ScriptedNode node : nodes) {
            if (node.isRunning()) {
                node.dumpThreads();
            }
        }
    }

    @Override
    public void close() throws IOException {
        backend.close();
    }
}
