package dev.lockstep.raft.testkit.load;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.safety.SafetyChecker;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One host of a load run. It fails the run if its replica halts or sees an election. */
final class LoadNode implements RaftListener {
    private static final String GROUP = "load";
    private static final int SEGMENT_BYTES = 256 << 10;

    private final NodeId id;
    private final VirtualTime time;
    private final LoadPlan plan;
    private final SimulatedNetwork network;
    private final SafetyChecker safety;
    private final SimulatedDisk disk;
    private final List<Long> installed = new ArrayList<>();
    private long stableTerm = Long.MAX_VALUE;
    private @Nullable Running running;

    private record Running(SimulatedProcess process, SizedMachine machine, RaftGroup group) {}

    LoadNode(
            NodeId id,
            VirtualTime time,
            LoadPlan plan,
            SimulatedNetwork network,
            SafetyChecker safety) {
        this.id = id;
        this.time = time;
        this.plan = plan;
        this.network = network;
        this.safety = safety;
        disk = new SimulatedDisk(time, id.value());
        disk.faults().setLatency(DiskLatency.FAST);
    }

    /** Starts a process that opens the group or, unless this node is an initial voter, joins it. */
    void start(List<NodeId> voters, int processNumber) {
        boolean joins = !voters.contains(id);
        List<PeerAddress> peers = new ArrayList<>();
        voters.forEach(voter -> peers.add(address(voter)));
        if (joins) {
            peers.add(address(id));
        }
        SimulatedProcess process =
                new SimulatedProcess(
                        time,
                        MachineClock.exact(time),
                        SchedulingDelays.CALM,
                        id.value(),
                        processNumber);
        RaftHost host = startHost(process, peers);
        SizedMachine machine = new SizedMachine(time, plan);
        StateMachine watched = safety.watch(GroupId.of(GROUP), id, machine);
        running =
                new Running(
                        process,
                        machine,
                        joins ? host.join(GROUP, watched) : host.open(GROUP, voters, watched));
    }

    private static PeerAddress address(NodeId node) {
        return new PeerAddress(node, node.value(), 7001);
    }

    private RaftHost startHost(SimulatedProcess process, List<PeerAddress> peers) {
        SeededRandom random = time.random().fork("host " + process.number());
        try {
            return RaftHost.builder()
                    .cluster("load")
                    .node(id.value())
                    .peers(peers)
                    .storage(
                            safety.watch(
                                    id,
                                    FileStorage.on(disk.mount(), random)
                                            .withSegmentBytes(SEGMENT_BYTES)))
                    .transport(network.transport(id, process, true))
                    .workers(process)
                    .clock(process.clock())
                    .seed(random.nextLong())
                    .coreThreads(1)
                    .applyThreads(1)
                    .memoryBytes(SimulatedProcess.MEMORY_BYTES)
                    .options(plan.options())
                    .listener(this)
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(id + " did not start", e);
        }
    }

    /** Cuts the power, if the node is running. */
    void kill() {
        if (running != null) {
            running.process().kill();
            disk.losePower();
            running = null;
        }
    }

    NodeId id() {
        return id;
    }

    RaftGroup group() {
        return Objects.requireNonNull(running).group();
    }

    SizedMachine machine() {
        return Objects.requireNonNull(running).machine();
    }

    /** Returns the indexes of the snapshots received from peers. */
    List<Long> installed() {
        return installed;
    }

    void forbidElectionsAfter(long term) {
        stableTerm = term;
    }

    @Override
    public void roleChanged(GroupId group, Role role, long term, @Nullable NodeId leader) {
        if (term > stableTerm) {
            fail("election without a fault: " + id + " is " + role + " in term " + term);
        }
    }

    @Override
    public void leadershipLost(GroupId group, long term) {
        if (term >= stableTerm) {
            fail("election without a fault: the leader " + id + " stepped down");
        }
    }

    @Override
    public void snapshotInstalled(GroupId group, LogPosition position) {
        installed.add(position.index());
        if (installed.size() > 1) {
            fail(id + " needed more than one snapshot to catch up: indexes " + installed);
        }
    }

    @Override
    public void halted(GroupId group, Fault fault) {
        fail(id + " halted: " + fault);
    }

    private void fail(String message) {
        time.fail(new SimulationError(message));
    }

    @Override
    public String toString() {
        return running == null ? id + " is down" : group().status().toString();
    }
}
