package dev.lockstep.raft.testkit.partial;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.machines.Sum;
import dev.lockstep.raft.testkit.safety.SafetyChecker;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One host with default options, apart from its priority. It fails the run if a replica halts. */
final class Node implements RaftListener {
    private final NodeId id;
    private final Plan plan;
    private final VirtualTime time;
    private final MessageFilter filter;
    private final SafetyChecker safety;
    private final Map<GroupId, GroupHistory> histories;
    private final SimulatedDisk disk;
    private final Map<GroupId, RaftGroup> groups = new LinkedHashMap<>();
    private final SeededRandom sizes;
    private SimulatedProcess process;
    private RaftHost host;

    Node(
            NodeId id,
            Plan plan,
            VirtualTime time,
            MessageFilter filter,
            SafetyChecker safety,
            Map<GroupId, GroupHistory> histories) {
        this.id = id;
        this.plan = plan;
        this.time = time;
        this.filter = filter;
        this.safety = safety;
        this.histories = histories;
        sizes = time.random().fork("sizes " + id);
        disk = new SimulatedDisk(time, id.value());
        setDiskLatency(DiskLatency.FAST);
    }

    void start(int processNumber) throws IOException {
        process =
                new SimulatedProcess(
                        time,
                        MachineClock.exact(time),
                        SchedulingDelays.CALM,
                        id.value(),
                        processNumber);
        SeededRandom random = time.random().fork("host " + processNumber);
        int priority = plan.preferred() == null || id.equals(plan.preferred()) ? 100 : 50;
        host =
                RaftHost.builder()
                        .cluster("partial")
                        .node(id.value())
                        .peers(
                                plan.nodes().stream()
                                        .map(node -> new PeerAddress(node, node.value(), 7001))
                                        .toList())
                        .witnesses(
                                plan.nodes().stream()
                                        .skip(plan.fullNodes().size())
                                        .map(NodeId::value)
                                        .toArray(String[]::new))
                        .storage(
                                safety.watch(
                                        id,
                                        FileStorage.on(disk.mount(), random)
                                                .withSegmentBytes(256 << 10)))
                        .transport(filter.transport(id, process))
                        .workers(process)
                        .clock(process.clock())
                        .seed(random.nextLong())
                        .coreThreads(1)
                        .applyThreads(1)
                        .memoryBytes(SimulatedProcess.MEMORY_BYTES)
                        .options(RaftOptions.defaults().with().electionPriority(priority).build())
                        .listener(alongWith(safety.listener(id)))
                        .start();
        if (plan.fullNodes().contains(id)) {
            for (GroupId group : histories.keySet()) {
                groups.put(group, host.open(group.name(), safety.watch(group, id, new Discard())));
            }
        }
    }

    private RaftListener alongWith(RaftListener checker) {
        return (RaftListener)
                Proxy.newProxyInstance(
                        RaftListener.class.getClassLoader(),
                        new Class<?>[] {RaftListener.class},
                        (proxy, method, arguments) -> {
                            method.invoke(checker, arguments);
                            return method.invoke(this, arguments);
                        });
    }

    void kill() {
        process.kill();
        disk.losePower();
    }

    SimulatedProcess process() {
        return process;
    }

    void setDiskLatency(DiskLatency latency) {
        disk.faults().setLatency(latency);
    }

    /** Proposes one command to each group. Some commands need more than one packet. */
    void write() {
        if (isRunning()) {
            groups.forEach(
                    (name, group) -> {
                        byte[] command =
                                new byte[sizes.chance(0.1) ? MessageFilter.MTU_BYTES + 1 : 32];
                        histories.get(name).record(id, group.propose(Payload.wrap(command)));
                    });
        }
    }

    void balance() {
        if (isRunning()) {
            var unusedResult = host.balanceLeaders();
        }
    }

    private boolean isRunning() {
        return process.alive() && !process.paused();
    }

    @Override
    public void roleChanged(GroupId group, Role role, long term, @Nullable NodeId leader) {
        if (role == Role.LEADER) {
            histories.get(group).elected(id);
        }
    }

    @Override
    public void halted(GroupId group, Fault fault) {
        time.fail(new SimulationError(id + " halted " + group + ": " + fault));
    }

    private static final class Discard extends Sum {
        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }
    }
}
