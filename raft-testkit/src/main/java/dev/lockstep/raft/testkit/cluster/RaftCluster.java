package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs several hosts in this process for a test to start, stop, kill and partition. JUnit tests
 * receive a cluster through {@link RaftClusterTest}. Otherwise create one with {@link #real} or
 * {@link #simulated} and close it after use.
 *
 * <p>A <b>real</b> cluster uses production threads, files in a temporary directory and sockets on
 * ephemeral ports. Any thread may use it.
 *
 * <p>A <b>simulated</b> cluster runs the same runtime and log in virtual time, on simulated disks
 * and a simulated network. Time advances only while the test waits, either in a method of this
 * class or in {@code join} or {@code get} on a future from the cluster. Minutes take milliseconds,
 * and the same seed and test always produce the same run. Raft's safety properties and the state
 * machines' results are checked at every step. Only one thread at a time may use it.
 */
public final class RaftCluster implements AutoCloseable {
    /** The maximum number of nodes that {@link #add} can start. */
    private static final int SPARES = 3;

    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(30);

    /** The time that {@link #skip} lets the hosts run before and after a jump. */
    private static final Duration SETTLING_TIME = Duration.ofSeconds(5);

    /** Virtual time counts nanoseconds, which overflow after 292 years. */
    private static final Duration MAX_SKIP = Duration.ofDays(36_500);

    private final Environment environment;
    private final NodeStores stores = new NodeStores();
    private final List<NodeId> all;
    private final List<NodeId> initialVoters;

    /** The initial nodes and those added since. */
    private final List<NodeId> nodes;

    private final Map<NodeId, RaftHost> hosts = new ConcurrentSkipListMap<>();
    private final Map<String, ReplicatedGroup<?>> groups = new ConcurrentSkipListMap<>();
    private final Partitions cuts = new Partitions();
    private final DeferredFailures deferredFailures = new DeferredFailures();
    private final SnapshotOutcomes snapshots = new SnapshotOutcomes();
    private volatile RaftOptions options = RaftOptions.defaults();
    private volatile Function<String, RaftListener> listeners = node -> new RaftListener() {};
    private boolean begun;
    private @Nullable RandomFaults disturbance;
    private boolean filesKept;
    private boolean closed;

    /** Creates the environment for all potential nodes. */
    interface EnvironmentFactory {
        Environment of(List<NodeId> nodes) throws IOException;
    }

    RaftCluster(int nodes, EnvironmentFactory factory) {
        if (nodes < 1 || nodes > 9) {
            throw new IllegalArgumentException("a cluster has 1 to 9 nodes, not " + nodes);
        }
        all = IntStream.rangeClosed(1, nodes + SPARES).mapToObj(i -> NodeId.of("n" + i)).toList();
        initialVoters = all.subList(0, nodes);
        this.nodes = new CopyOnWriteArrayList<>(initialVoters);
        try {
            environment = factory.of(all);
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot create the cluster's temporary directory or reserve its ports", e);
        }
    }

    /**
     * Creates a cluster on real threads, files and sockets.
     *
     * @param nodes the number of nodes, named {@code n1}, {@code n2} and so on
     * @throws IllegalArgumentException if {@code nodes} is not between 1 and 9
     * @throws UncheckedIOException if the directory or the ports cannot be allocated
     */
    public static RaftCluster real(int nodes) {
        return new RaftCluster(nodes, RealEnvironment::new);
    }

    /**
     * Creates a cluster that runs in virtual time.
     *
     * @param nodes the number of nodes, named {@code n1}, {@code n2} and so on
     * @param seed determines all random choices
     * @throws IllegalArgumentException if {@code nodes} is not between 1 and 9
     */
    public static RaftCluster simulated(int nodes, long seed) {
        return new RaftCluster(nodes, places -> new SimulatedEnvironment(places, seed));
    }

    /**
     * Returns the names of the initial and added nodes in order, whether or not they are running.
     */
    public List<String> nodes() {
        return nodes.stream().map(NodeId::value).toList();
    }

    /**
     * Sets the options for hosts started from now on. To affect all hosts, call it before opening
     * the first group.
     */
    public RaftCluster options(RaftOptions limits) {
        options = limits;
        return this;
    }

    /**
     * Sets the listeners for hosts started from now on. To affect all hosts, call it before opening
     * the first group. In a simulated cluster, listeners run on the test's thread while it waits.
     *
     * @param byNode returns the listener for a node name each time that node starts
     */
    public RaftCluster listener(Function<String, RaftListener> byNode) {
        listeners = byNode;
        return this;
    }

    /**
     * Lets replicas return different results for the same command, as two releases may in a rolling
     * deploy. A simulated cluster otherwise fails with a {@code SafetyBreach}; a real one never
     * compares results. The checks of events and states remain.
     *
     * @since 0.10
     */
    public RaftCluster allowResultChange() {
        environment.allowResultChange();
        return this;
    }

    /**
     * Opens a group on every running node, with the cluster's initial nodes as its initial voters.
     *
     * @param machine creates a state machine in its initial state each time a replica starts. To
     *     restart a durable one, use {@link #openDurable}
     * @throws IllegalStateException if the group is already open
     */
    public <M extends StateMachine> ReplicatedGroup<M> open(
            String group, Supplier<? extends M> machine) {
        return openWith(group, node -> machine.get());
    }

    /**
     * Opens a group like {@link #open}, with a directory for each replica that outlives its
     * restarts. A state machine that is {@link AutoCloseable} is closed after its node stops or is
     * killed. The directories are deleted with the cluster.
     *
     * @throws IllegalStateException if the group is already open, or the factory throws
     */
    public <M extends DurableStateMachine> ReplicatedGroup<M> openDurable(
            String group, StoreFactory<? extends M> machine) {
        return openWith(group, node -> stores.open(node, group, machine));
    }

    private <M extends StateMachine> ReplicatedGroup<M> openWith(
            String group, Function<NodeId, ? extends M> machine) {
        if (groups.containsKey(group)) {
            throw new IllegalStateException("group " + group + " is already open in this cluster");
        }
        startFirst();
        ReplicatedGroup<M> opened =
                new ReplicatedGroup<>(this, environment, group, initialVoters, machine);
        groups.put(group, opened);
        hosts.forEach(opened::openOn);
        return opened;
    }

    /**
     * Returns a node's host, for applications that open groups themselves.
     *
     * @throws IllegalStateException if the node is down
     */
    public RaftHost host(String node) {
        startFirst();
        RaftHost host = hosts.get(known(node));
        if (host == null) {
            throw new IllegalStateException(node + " is down; start it first");
        }
        return host;
    }

    /**
     * Returns a running replica of a group that the application has opened itself: the leader if
     * there is one. As {@code cluster::client}, it stands in for a remote client, as for a shard
     * set. Unlike a remote client's, its calls and sessions fail if that replica closes. A {@code
     * ShardSession} continues on another replica.
     *
     * @throws NotDone if no running node has the group open
     */
    public RaftGroup client(String group) {
        return hosts.values().stream()
                .map(host -> host.group(group))
                .filter(Objects::nonNull)
                .max(
                        Comparator.comparing((RaftGroup each) -> each.status().leader() != null)
                                .thenComparingLong(each -> each.status().term())
                                .thenComparing(each -> each.status().role() == Role.LEADER))
                .orElseThrow(
                        () ->
                                new NotDone(
                                        NotDone.Reason.NO_LEADER,
                                        "group " + group + " is open on no running node"));
    }

    /**
     * Shuts a node down gracefully, which transfers leadership of the groups that it leads.
     *
     * @throws IllegalStateException if the node is down
     */
    public void stop(String node) {
        end(node, environment::stop);
    }

    /**
     * Stops a node as if its process were killed, without notifying its peers. In a simulated
     * cluster the machine also loses power, so unsynced writes may be lost.
     *
     * @throws IllegalStateException if the node is down
     */
    public void kill(String node) {
        end(node, environment::kill);
    }

    /**
     * Restarts a node on its existing files and reopens this cluster's groups.
     *
     * @throws IllegalStateException if the node is running
     */
    public void start(String node) {
        NodeId id = known(node);
        if (hosts.containsKey(id)) {
            throw new IllegalStateException(node + " is already running");
        }
        RaftHost host = startHost(id);
        groups.values().forEach(group -> group.openOn(id, host));
    }

    /**
     * Starts an additional node with an empty directory and opens this cluster's groups on it. The
     * node is not a member until {@link RaftGroup#changeMembers} adds it.
     *
     * @return the node's name
     * @throws IllegalStateException if three nodes have already been added
     */
    public String add() {
        if (nodes.size() == all.size()) {
            throw new IllegalStateException("no more than " + SPARES + " nodes can be added");
        }
        NodeId node = all.get(nodes.size());
        nodes.add(node);
        start(node.value());
        return node.value();
    }

    /**
     * Partitions the given nodes from all others by dropping messages in both directions. Links
     * among the given nodes are unaffected.
     */
    public void isolate(String... isolated) {
        List<NodeId> side = Arrays.stream(isolated).map(this::known).toList();
        for (NodeId inside : side) {
            for (NodeId outside : nodes) {
                if (!side.contains(outside)) {
                    cut(inside, outside);
                }
            }
        }
    }

    /** Drops the messages between two nodes, in both directions. */
    void cut(NodeId one, NodeId other) {
        if (!cuts.between(one, other)) {
            cuts.add(one, other);
            environment.cut(one, other);
        }
    }

    /** Adds settings to the hosts that start later, in a real cluster. */
    void configureHosts(BiConsumer<NodeId, RaftHost.Builder> settings) {
        ((RealEnvironment) environment).configureHosts(settings);
    }

    /** Drops the messages in one direction, in a simulated cluster. */
    void cutOneWay(NodeId from, NodeId to) {
        cuts.add(from, to);
        ((SimulatedEnvironment) environment).cutOneWay(from, to);
    }

    /** Undoes {@link #isolate} for one node. */
    void connect(String node) {
        NodeId id = known(node);
        for (NodeId other : nodes) {
            if (cuts.between(id, other)) {
                cuts.remove(id, other);
                environment.heal(id, other);
            }
        }
    }

    /**
     * Starts killing or isolating random nodes, one at a time and for up to four seconds each,
     * until {@link #heal}. In a simulated cluster the seed determines the schedule. As in
     * production, some commands then fail with {@code NotDone} or {@code OutcomeUnknown}.
     */
    public void disturb() {
        startFirst();
        heal();
        RandomFaults begun =
                new RandomFaults(this, environment, environment.random(), deferredFailures);
        disturbance = begun;
        begun.later();
    }

    /** Stops {@link #disturb}, restarts a node that it killed, and removes all partitions. */
    public void heal() {
        RandomFaults ending = disturbance;
        disturbance = null;
        if (ending != null) {
            ending.end();
            ending.heal();
        }
        nodes().forEach(this::connect);
    }

    /**
     * Waits for a future like {@link CompletableFuture#join}, advancing virtual time in a simulated
     * cluster. Use it for futures that do not come from the cluster, such as the result of {@code
     * CompletableFuture.allOf}.
     */
    public <T> T join(CompletableFuture<T> future) {
        return environment.join(future);
    }

    /**
     * Runs asynchronous code, such as Kotlin coroutines, and waits for its result like {@link
     * #join(CompletableFuture)}. The executor runs its tasks in order on the calling thread, until
     * this method returns. A task may call any method of the cluster. In a simulated cluster,
     * virtual time advances whenever no task is ready, so the code must not wait for real time or
     * for other threads.
     *
     * @param start starts the code on the given executor, and returns its result
     * @since 0.11
     */
    public <T extends @Nullable Object> T join(
            Function<Executor, ? extends CompletableFuture<T>> start) {
        TaskLoop loop = new TaskLoop();
        CompletableFuture<T> result = start.apply(loop);
        loop.runUntil(result, environment::join);
        return result.join();
    }

    /**
     * Waits until a condition holds.
     *
     * @param what describes the condition in the failure message
     * @throws AssertionError if it does not hold within 30 seconds, which are virtual in a
     *     simulated cluster
     */
    public void waitUntil(String what, BooleanSupplier done) {
        if (!environment.waitUntil(done, WAIT_TIMEOUT)) {
            String misuse = environment.misuse();
            throw new AssertionError(
                    "condition not met within "
                            + WAIT_TIMEOUT.toSeconds()
                            + " seconds: "
                            + what
                            + (misuse == null ? "" : ". The hosts were closed, because " + misuse)
                            + ". Cluster state:"
                            + this);
        }
    }

    /** Sleeps for the given duration, or advances virtual time by it in a simulated cluster. */
    public void pass(Duration time) {
        environment.pass(time);
    }

    /**
     * Advances virtual time like {@link #pass}, but runs only the first and last five seconds, so
     * that a month takes no longer than a minute. In between, the hosts are suspended: idle
     * sessions and leases expire, and scheduled commands run late. See also {@link
     * ReplicatedGroup#skipToNextDeadline}.
     *
     * @throws IllegalArgumentException if the duration is negative or over 100 years
     * @throws IllegalStateException if the cluster is not simulated
     */
    public void skip(Duration time) {
        if (time.isNegative() || time.compareTo(MAX_SKIP) > 0) {
            throw new IllegalArgumentException("can skip 0 to 100 years, not " + time);
        }
        environment.jump(Duration.ZERO); // a real cluster fails before it sleeps
        Duration suspended = time.minus(SETTLING_TIME.multipliedBy(2));
        if (suspended.isNegative()) {
            pass(time);
        } else {
            pass(SETTLING_TIME);
            environment.jump(suspended);
            pass(SETTLING_TIME);
        }
    }

    /**
     * Returns a function with which a state machine simulates slow work in {@code apply}, {@code
     * query}, a prepared query, {@code snapshot}, {@code writeTo} or {@code restore}. It blocks the
     * caller for the given duration, in virtual time in a simulated cluster, while the rest of the
     * host keeps running. Obtain it before opening the group.
     */
    public Consumer<Duration> sleeper() {
        return environment.sleeper();
    }

    /**
     * Schedules a background action, such as a client request. A simulated cluster runs it in
     * virtual time while the test waits; a real cluster runs it on another thread.
     */
    public void later(Duration delay, Runnable action) {
        environment.later(delay, action);
    }

    /**
     * Stops all hosts and deletes their files.
     *
     * @throws UncheckedIOException if a host cannot be stopped or a file cannot be deleted
     * @throws AssertionError if a simulated cluster has refused a snapshot, because a restore would
     *     have changed its state, or has interrupted a test that waited for it in vain
     */
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        if (disturbance != null) {
            disturbance.end();
        }
        IOException trouble = new IOException("shutdown failed; see the suppressed exceptions");
        hosts.forEach(
                (node, host) ->
                        attempt(
                                () -> {
                                    environment.kill(node, host);
                                    stores.close(node);
                                },
                                trouble));
        hosts.clear();
        attempt(stores::delete, trouble);
        attempt(() -> environment.close(filesKept), trouble);
        if (trouble.getSuppressed().length > 0) {
            throw new UncheckedIOException("the cluster did not close cleanly", trouble);
        }
    }

    private interface CloseAction {
        void run() throws IOException;
    }

    /** Collects failures, so that a stuck host does not keep the others open. */
    private static void attempt(CloseAction closing, IOException trouble) {
        try {
            closing.run();
        } catch (IOException | RuntimeException e) {
            trouble.addSuppressed(e);
        }
    }

    /** Keeps the files mentioned by {@link #diagnostics} when the cluster is closed. */
    void keepFiles() {
        filesKept = true;
    }

    String diagnostics() {
        return environment.diagnostics()
                + groups().stream().map(ReplicatedGroup::storeAdvice).collect(Collectors.joining());
    }

    /** Returns the problems that fail the test even if its body passed. */
    List<String> deferredFailures() {
        String complaint = environment.misuse();
        if (complaint != null) {
            deferredFailures.add(complaint);
        }
        hosts.forEach((node, host) -> deferredFailures.addStopped(node, host));
        groups().forEach(group -> group.undeclaredTables().forEach(deferredFailures::add));
        return deferredFailures.all();
    }

    SnapshotOutcomes snapshots() {
        return snapshots;
    }

    /** Returns the groups opened by {@link #open}, or none if the cluster can no longer be used. */
    List<ReplicatedGroup<?>> groups() {
        return closed || environment.misuse() != null ? List.of() : List.copyOf(groups.values());
    }

    List<String> running() {
        return hosts.keySet().stream().map(NodeId::value).toList();
    }

    boolean isRunning(NodeId node) {
        return hosts.containsKey(node);
    }

    boolean areConnected(NodeId one, NodeId other) {
        return !cuts.between(one, other);
    }

    NodeId known(String node) {
        NodeId id = NodeId.of(node);
        if (!nodes.contains(id)) {
            throw new IllegalArgumentException("there is no node " + node + " among " + nodes());
        }
        return id;
    }

    private interface StopAction {
        void end(NodeId node, RaftHost host) throws IOException;
    }

    private void end(String node, StopAction ending) {
        RaftHost host = host(node);
        NodeId id = known(node);
        deferredFailures.addStopped(id, host);
        hosts.remove(id);
        groups.values().forEach(group -> group.ended(id));
        try {
            ending.end(id, host);
            stores.close(id);
        } catch (IOException e) {
            throw new UncheckedIOException(node + " did not close cleanly", e);
        }
    }

    /** Starts the initial hosts lazily, so that the test can set options first. */
    private void startFirst() {
        if (!begun) {
            begun = true;
            for (NodeId node : initialVoters) {
                RaftHost unused = startHost(node);
            }
        }
    }

    private RaftHost startHost(NodeId node) {
        try {
            RaftHost host =
                    environment.start(
                            node,
                            nodes,
                            options,
                            CompositeListener.of(
                                    snapshots.listener(node), listeners.apply(node.value())));
            hosts.put(node, host);
            return host;
        } catch (IOException e) {
            throw new UncheckedIOException(node + " did not start", e);
        }
    }

    /** Describes which nodes are running and the status of their replicas. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (NodeId node : nodes) {
            text.append('\n').append(node);
            RaftHost host = hosts.get(node);
            if (host == null) {
                text.append(" is down");
            } else {
                host.groups().forEach(group -> text.append(' ').append(group.status()));
            }
        }
        return text.toString();
    }
}
