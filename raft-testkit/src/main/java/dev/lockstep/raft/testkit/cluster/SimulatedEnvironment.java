package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.plugin.WrapperProbe;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.safety.SafetyChecker;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production runtime and log on simulated disks, clocks and a simulated network, on one
 * thread. The seed and the test determine every event, and Raft's safety properties are checked
 * throughout.
 */
final class SimulatedEnvironment implements Environment {
    private static final int FIRST_PORT = 7001;
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final int REPORTED_EVENTS = 60;

    private final long seed;
    private final VirtualTime time;
    private final TestThread thread;
    private final SimulatedNetwork network;
    private final SafetyChecker safety;
    private final List<PeerAddress> peers = new ArrayList<>();
    private final Map<NodeId, Machine> machines = new HashMap<>();
    private List<String> witnesses = List.of();
    private IntSupplier coreLoops = () -> 2;
    private int processCount;
    private boolean hasSleeper;
    private @Nullable String unfaithfulSnapshot;

    /** The state of a node that survives restarts. */
    private static final class Machine {
        final SimulatedDisk disk;
        final MachineClock clock;
        SafetyChecker safety;
        @Nullable SimulatedProcess process;
        @Nullable RaftHost host;

        Machine(VirtualTime time, NodeId node, SafetyChecker safety) {
            this.safety = safety;
            disk = new SimulatedDisk(time, node.value());
            disk.faults().setLatency(DiskLatency.FAST);
            clock = MachineClock.exact(time);
        }
    }

    SimulatedEnvironment(List<NodeId> nodes, long seed) {
        this.seed = seed;
        time = new VirtualTime(seed);
        time.recent().keep(REPORTED_EVENTS);
        thread = new TestThread(time, this::stuck);
        network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
        safety = new SafetyChecker(time::fail);
        safety.refuseUnfaithfulSnapshots(problem -> unfaithfulSnapshot = problem);
        for (NodeId node : nodes) {
            peers.add(new PeerAddress(node, "simulated", FIRST_PORT + peers.size()));
            machines.put(node, new Machine(time, node, safety));
        }
    }

    @Override
    public RaftHost start(
            NodeId node, List<NodeId> listed, RaftOptions options, RaftListener listener)
            throws IOException {
        return start(node, listed, options, listener, false);
    }

    /** Starts a host with the given {@link RaftHost.Builder#sharedMembership} setting. */
    RaftHost start(
            NodeId node,
            List<NodeId> listed,
            RaftOptions options,
            RaftListener listener,
            boolean sharedMembership)
            throws IOException {
        thread.enter();
        try {
            time.recent().note(() -> node + " is started");
            Machine machine = machine(node);
            SimulatedProcess process =
                    new SimulatedProcess(
                            time,
                            machine.clock,
                            SchedulingDelays.CALM,
                            node.value(),
                            processCount++);
            machine.process = process;
            RaftHost host =
                    RaftHost.builder()
                            .memoryBytes(SimulatedProcess.MEMORY_BYTES)
                            .cluster("test")
                            .node(node.value())
                            .peers(
                                    peers.stream()
                                            .filter(peer -> listed.contains(peer.node()))
                                            .toList())
                            .storage(
                                    machine(node)
                                            .safety
                                            .watch(
                                                    node,
                                                    FileStorage.on(
                                                                    machine.disk.mount(),
                                                                    time.random()
                                                                            .fork(
                                                                                    "storage "
                                                                                            + processCount))
                                                            .withSegmentBytes(SEGMENT_BYTES)))
                            .transport(network.transport(node, process, true))
                            .workers(new SimulatedWorkers(process, node, thread))
                            .clock(machine.clock)
                            .seed(time.random().fork("host " + processCount).nextLong())
                            .coreThreads(coreLoops.getAsInt())
                            .applyThreads(1)
                            .options(options)
                            .sharedMembership(sharedMembership)
                            .witnesses(witnesses.toArray(String[]::new))
                            .listener(
                                    CompositeListener.of(
                                            machine(node).safety.listener(node), listener))
                            .start();
            machine.host = host;
            return host;
        } finally {
            thread.leave();
        }
    }

    /** Lets the seed choose up to 16 core loops at each later start of a host. */
    void varyCoreLoops() {
        SeededRandom random = time.random().fork("core loops");
        coreLoops = () -> random.pick(List.of(1, 2, 3, 8, 16));
    }

    /** Sets {@link RaftHost.Builder#witnesses} for the hosts that start later. */
    void witnesses(String... nodes) {
        witnesses = List.of(nodes);
    }

    SimulatedNetwork network() {
        return network;
    }

    @Override
    public void allowResultChange() {
        machines.values().forEach(machine -> machine.safety.allowResultChange());
    }

    /** Checks these nodes apart from the rest, because they will have other histories. */
    void checkApart(List<NodeId> nodes) {
        SafetyChecker theirs = new SafetyChecker(time::fail);
        nodes.forEach(node -> machine(node).safety = theirs);
    }

    private Machine machine(NodeId node) {
        Machine machine = machines.get(node);
        if (machine == null) {
            throw new IllegalArgumentException("no such node: " + node);
        }
        return machine;
    }

    @Override
    public void stop(NodeId node, RaftHost host) throws IOException {
        thread.enter();
        try {
            time.recent().note(() -> node + " is stopped");
            machine(node).host = null;
            host.close();
            thread.killed(node); // callbacks may have made calls while its loops closed
        } finally {
            thread.leave();
        }
    }

    /** Simulates a power loss, which is harsher than SIGKILL. */
    @Override
    public void kill(NodeId node, RaftHost host) {
        thread.enter();
        try {
            time.recent().note(() -> node + " is killed");
            Machine machine = machine(node);
            SimulatedProcess process = machine.process;
            if (process != null) {
                process.kill();
            }
            machine.host = null;
            machine.disk.losePower();
            thread.killed(node);
        } finally {
            thread.leave();
        }
    }

    SimulatedDisk disk(NodeId node) {
        return machine(node).disk;
    }

    /** Erases the disk of a stopped node. */
    void wipe(NodeId node) {
        machine(node).disk.wipe();
        machine(node).safety.wiped(node);
    }

    @Override
    public void cut(NodeId one, NodeId other) {
        network.partition(List.of(one), List.of(other));
    }

    void cutOneWay(NodeId from, NodeId to) {
        network.cut(from, to);
    }

    @Override
    public void heal(NodeId one, NodeId other) {
        network.mend(one, other);
        network.mend(other, one);
    }

    @Override
    public void later(Duration delay, Runnable action) {
        thread.later(delay.toNanos(), action);
    }

    @Override
    public RandomGenerator random() {
        return time.random().fork("test");
    }

    @Override
    public boolean waitUntil(BooleanSupplier done, Duration timeout) {
        return thread.passUntil(done, timeout.toNanos());
    }

    @Override
    public void pass(Duration length) {
        boolean unusedNever = thread.passUntil(() -> false, length.toNanos());
    }

    @Override
    public void jump(Duration length) {
        thread.enter();
        try {
            time.recent().note(() -> "time jumps by " + length);
            time.jump(length.toNanos());
        } finally {
            thread.leave();
        }
    }

    @Override
    public Consumer<Duration> sleeper() {
        time.allowSleep();
        hasSleeper = true;
        return duration -> time.sleep(duration.toNanos());
    }

    @Override
    public <T> T join(CompletableFuture<T> future) {
        thread.await(future);
        return future.join();
    }

    @Override
    public RaftGroup open(
            RaftHost host, String group, List<NodeId> initialVoters, StateMachine machine) {
        return open(host, group, machine, watched -> host.open(group, initialVoters, watched));
    }

    /** Opens a group in any way, with the safety checks on its state machine. */
    RaftGroup open(
            RaftHost host,
            String group,
            StateMachine machine,
            Function<StateMachine, RaftGroup> opener) {
        NodeId node = host.identity().node();
        WrapperProbe.check(machine); // the host sees only the watcher
        thread.enter();
        try {
            return opener.apply(machine(node).safety.watch(GroupId.of(group), node, machine));
        } finally {
            thread.leave();
        }
    }

    /** Closes all hosts to release a blocked test. The test still fails. */
    private void stuck() {
        for (Machine machine : machines.values()) {
            RaftHost host = machine.host;
            if (host != null) {
                try {
                    host.close();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    @Override
    public @Nullable String misuse() {
        return thread.wasBlocked() ? TestThread.STUCK : null;
    }

    @Override
    public String diagnostics() {
        return thread.waitAdvice()
                + "the simulation ran with the seed "
                + seed
                + "; last events:\n"
                + time.recent();
    }

    @Override
    public void close(boolean keep) {
        thread.close();
        if (thread.wasInterrupted()) {
            throw new AssertionError("the test was interrupted, because " + TestThread.STUCK);
        }
        if (unfaithfulSnapshot != null) {
            throw new AssertionError(unfaithfulSnapshot);
        }
    }

    @Override
    public List<Command> replayableCommands(String group) {
        return hasSleeper ? List.of() : safety.commands(GroupId.of(group));
    }

    @Override
    public List<Payload> replayableQueries(String group) {
        return safety.queries(GroupId.of(group));
    }
}
