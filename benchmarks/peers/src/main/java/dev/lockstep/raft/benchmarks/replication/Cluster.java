package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.benchmarks.process.FreePorts;
import dev.lockstep.raft.benchmarks.replication.adapter.NodeConfig;
import dev.lockstep.raft.benchmarks.replication.adapter.Product;
import dev.lockstep.raft.benchmarks.replication.adapter.SharedCertificate;
import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.load.Measurement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** The node processes of one system. Closing it deletes their data and keeps their logs. */
final class Cluster implements AutoCloseable {
    private static final int WAIT_SECONDS = 30;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration GROUPS_TIMEOUT = Duration.ofSeconds(90);
    private static final double SPREAD_SHARE = 0.95;

    /** Lets timers that expired during a suspension fire before the load starts. */
    private static final int RESUME_MILLIS = 500;

    private static final int POLL_MILLIS = 50;
    private static final int STABLE_POLLS = 5;
    private static final int QUIET_POLL_MILLIS = 100;
    private static final Duration REST = Duration.ofSeconds(2);
    private static final int QUIET_CPU_MILLIS = 20;

    private interface Starter {
        ChildJvm start() throws IOException;
    }

    private final List<Starter> starters = new ArrayList<>();
    private final List<ChildJvm> nodes = new ArrayList<>();
    private final List<DelayProxy> proxies = new ArrayList<>();
    private final ScratchSpace scratch = new ScratchSpace();
    private Path directory = Path.of("");
    private boolean suspended;
    private int lastLeader;
    private int groups = 1;

    /** Starts the nodes and returns the leader. */
    ChildJvm start(Launcher launcher, Product product, Topology topology)
            throws IOException, InterruptedException {
        launch(launcher, product, topology);
        spreadLeaders();
        return awaitLeader();
    }

    /** Starts the nodes, without waiting for a leader. */
    void launch(Launcher launcher, Product product, Topology topology)
            throws IOException, InterruptedException {
        directory = launcher.newDirectory(product.toString());
        int size = topology.nodes();
        groups = topology.groups();
        String keyStore = topology.tls() ? SharedCertificate.create(directory, size) : null;
        String memory = scratch.sharedMemory(directory).toString();
        int firstPort = FreePorts.range(size * NodeConfig.PORTS_PER_NODE);
        Duration delay = topology.delay();
        for (int i = 0; i < size; i++) {
            var config =
                    new NodeConfig(
                            i,
                            size,
                            groups,
                            topology.store(),
                            topology.api(),
                            firstPort,
                            !delay.isZero(),
                            keyStore,
                            memory);
            if (config.proxied()) {
                proxies.add(new DelayProxy(config.advertisedPort(i), config.listenPort(), delay));
            }
            Path home = directory.resolve("node-" + i);
            scratch.add(home.resolve(NodeConfig.DATA));
            starters.add(() -> launcher.start(product, home, config));
            nodes.add(starters.get(i).start());
        }
        for (ChildJvm node : nodes) {
            awaitReady(node);
        }
    }

    /** Starts the delay on the nodes that have {@link Launcher#slowReads}. */
    void startSlowReads() throws IOException {
        Files.writeString(directory.resolve("slow-reads"), "");
    }

    void loadTables() throws IOException {
        PageCache.loadTables(directory);
    }

    /** Replaces a node's process with a new one that has the same data and settings. */
    void restart(ChildJvm node) throws IOException, InterruptedException {
        int index = nodes.indexOf(node);
        ChildJvm.stopAll(List.of(node));
        nodes.set(index, starters.get(index).start());
        awaitReady(nodes.get(index));
    }

    private void awaitReady(ChildJvm node) throws IOException, InterruptedException {
        node.receiveWithin(
                String.class, groups > 1 ? GROUPS_TIMEOUT : Duration.ofSeconds(WAIT_SECONDS));
    }

    static <T> T ask(ChildJvm node, Worker.Action action, Class<T> type)
            throws IOException, InterruptedException {
        node.checkAlive();
        node.send(new Worker.Request(action, null, 0, 0));
        return node.receiveWithin(type, TIMEOUT);
    }

    static Measurement run(ChildJvm leader, Load load, Duration length)
            throws IOException, InterruptedException {
        leader.send(new Worker.Request(Worker.Action.RUN, load, length.toMillis(), Long.MAX_VALUE));
        return leader.receiveWithin(Measurement.class, length.plus(TIMEOUT));
    }

    Measurement run(Load load, Duration length) throws IOException, InterruptedException {
        return run(load, length, Long.MAX_VALUE);
    }

    /** Runs a load on the nodes that its route names, all at once, until either limit. */
    Measurement run(Load load, Duration length, long operations)
            throws IOException, InterruptedException {
        List<ChildJvm> sources =
                switch (load.route()) {
                    case LEADER, SKEWED, SESSION -> List.of(leader());
                    case FOLLOWER ->
                            List.of(nodes.get((nodes.indexOf(leader()) + 1) % nodes.size()));
                    case SPREAD, GROUP_LEADERS -> nodes;
                };
        for (ChildJvm source : sources) {
            source.send(new Worker.Request(Worker.Action.RUN, load, length.toMillis(), operations));
        }
        Measurement total = Measurement.NONE;
        for (ChildJvm source : sources) {
            total = total.plus(source.receiveWithin(Measurement.class, length.plus(timeout())));
        }
        return total;
    }

    /** Waits until each of several groups has a leader, and the nodes lead nearly equal shares. */
    void spreadLeaders() throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + GROUPS_TIMEOUT.toNanos();
        while (groups > 1) {
            List<Worker.Leaderships> all =
                    askAll(Worker.Action.SPREAD_LEADERS, Worker.Leaderships.class);
            int led = all.stream().mapToInt(Worker.Leaderships::total).sum();
            int placed = all.stream().mapToInt(Worker.Leaderships::assigned).sum();
            if (led == groups && placed >= SPREAD_SHARE * groups) {
                return;
            }
            pause(deadlineNanos, "the leaders of " + groups + " groups are not spread: " + all);
            // Lets the transfers finish before they are requested again.
            Thread.sleep(10 * POLL_MILLIS);
        }
    }

    /** Returns the heap bytes that all nodes have allocated, or 0 if that is not known. */
    long allocatedBytes() throws IOException, InterruptedException {
        return askAll(Worker.Action.ALLOCATED_BYTES, Long.class).stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    /** Returns the deadline for {@link #pause}. */
    static long deadlineNanos() {
        return System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
    }

    /** Sleeps between two polls, or reports the problem if the deadline has passed. */
    static void pause(long deadlineNanos, String problem) throws IOException, InterruptedException {
        if (System.nanoTime() - deadlineNanos > 0) {
            throw new IOException("timed out: " + problem);
        }
        Thread.sleep(POLL_MILLIS);
    }

    /** A peer with many groups can take long to finish the writes in flight. */
    private Duration timeout() {
        return groups > 1 ? GROUPS_TIMEOUT : TIMEOUT;
    }

    List<ChildJvm> nodes() {
        return List.copyOf(nodes);
    }

    /** Returns the leader, without waiting if it has not changed. */
    ChildJvm leader() throws IOException, InterruptedException {
        ChildJvm node = nodes.get(lastLeader);
        return ask(node, Worker.Action.IS_LEADER, Boolean.class) ? node : awaitLeader();
    }

    /** Waits until the same node is the only leader in several consecutive polls. */
    ChildJvm awaitLeader() throws IOException, InterruptedException {
        long deadlineNanos = deadlineNanos();
        List<Boolean> previous = List.of();
        int stable = 0;
        while (stable < STABLE_POLLS) {
            pause(deadlineNanos, "there is no stable leader");
            List<Boolean> leads = askAll(Worker.Action.IS_LEADER, Boolean.class);
            boolean same = Collections.frequency(leads, true) == 1 && leads.equals(previous);
            stable = same ? stable + 1 : 0;
            previous = leads;
        }
        lastLeader = previous.indexOf(true);
        return nodes.get(lastLeader);
    }

    /** Waits until all nodes have applied the same commands. */
    void awaitConvergence() throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout().toNanos();
        List<String> digests = askAll(Worker.Action.DIGEST, String.class);
        while (Set.copyOf(digests).size() > 1) {
            pause(deadlineNanos, "the replicas differ: " + digests);
            digests = askAll(Worker.Action.DIGEST, String.class);
        }
    }

    /** Returns the user and system time of all nodes so far. */
    CpuTime cpuTime() throws IOException {
        for (ChildJvm node : nodes) {
            node.checkAlive();
        }
        return CpuTime.of(processes());
    }

    List<ProcessHandle> processes() {
        return nodes.stream().flatMap(node -> node.processes().stream()).toList();
    }

    /** Tells the nodes that no load follows, and waits briefly for their background work to end. */
    void rest() throws IOException, InterruptedException {
        askAll(Worker.Action.REST, Boolean.class);
        awaitQuiet(REST);
    }

    /** Waits until the nodes use almost no CPU, or the limit has passed. */
    void awaitQuiet(Duration limit) throws InterruptedException {
        List<ProcessHandle> processes = processes();
        for (int poll = 0; poll < limit.toMillis() / QUIET_POLL_MILLIS; poll++) {
            Duration before = CpuTime.ofLiving(processes);
            Thread.sleep(QUIET_POLL_MILLIS);
            if (CpuTime.ofLiving(processes).minus(before).toMillis() <= QUIET_CPU_MILLIS) {
                return;
            }
        }
    }

    /** Stops the nodes' processes until {@link #wake}. */
    void suspend() throws IOException, InterruptedException {
        signal("STOP");
        suspended = true;
    }

    private void signal(String name) throws IOException, InterruptedException {
        String ids =
                processes().stream().map(each -> " " + each.pid()).collect(Collectors.joining());
        if (new ProcessBuilder("sh", "-c", "kill -" + name + ids).start().waitFor() != 0) {
            throw new IOException("cannot send SIG" + name + " to the processes" + ids);
        }
    }

    void wake() throws IOException, InterruptedException {
        if (suspended) {
            suspended = false;
            signal("CONT");
            Thread.sleep(RESUME_MILLIS);
        }
        askAll(Worker.Action.WAKE, Boolean.class);
    }

    private <T> List<T> askAll(Worker.Action action, Class<T> type)
            throws IOException, InterruptedException {
        List<T> responses = new ArrayList<>();
        for (ChildJvm node : nodes) {
            responses.add(ask(node, action, type));
        }
        return responses;
    }

    @Override
    public void close() throws IOException {
        if (suspended) {
            processes().forEach(ProcessHandle::destroyForcibly); // they cannot handle SIGTERM
        }
        ChildJvm.stopAll(nodes);
        scratch.close();
        for (DelayProxy proxy : proxies) {
            proxy.close();
        }
    }
}
