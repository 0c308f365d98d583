package dev.lockstep.raft.testkit.memory;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** One host of a memory run. Its last group gets no load. It fails the run if a replica halts. */
final class MemoryNode implements RaftListener {
    private final NodeId id;
    private final VirtualTime time;
    private final MemoryPlan plan;
    private final SimulatedNetwork network;
    private final SimulatedDisk disk;
    private final List<RaftGroup> groups = new ArrayList<>();
    private SimulatedProcess process;
    private RaftHost host;
    private long callNanos;

    MemoryNode(NodeId id, VirtualTime time, MemoryPlan plan, SimulatedNetwork network) {
        this.id = id;
        this.time = time;
        this.plan = plan;
        this.network = network;
        disk = new SimulatedDisk(time, id.value());
        disk.faults().setLatency(DiskLatency.FAST);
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
        host =
                RaftHost.builder()
                        .cluster("memory")
                        .node(id.value())
                        .peers("n0=n0:7001", "n1=n1:7001", "n2=n2:7001")
                        .storage(FileStorage.on(disk.mount(), random).withSegmentBytes(1 << 20))
                        .transport(network.transport(id, process, random.nextBoolean()))
                        .workers(process)
                        .clock(process.clock())
                        .seed(random.nextLong())
                        .coreThreads(random.pick(List.of(1, 2, 3, 8, 16)))
                        .applyThreads(1 + random.nextInt(2))
                        .options(plan.options())
                        .memoryBytes(plan.budgetBytes())
                        .listener(this)
                        .start();
        groups.clear();
        for (int i = 0; i <= plan.groups(); i++) {
            groups.add(host.open("g" + i, new Machine()));
        }
    }

    void kill() {
        if (process != null) {
            process.kill();
        }
        disk.losePower();
    }

    boolean isRunning() {
        return process.alive();
    }

    NodeId id() {
        return id;
    }

    RaftHost host() {
        return host;
    }

    List<RaftGroup> groups() {
        return groups;
    }

    RaftGroup quietGroup() {
        return groups.get(plan.groups());
    }

    void setDiskLatency(DiskLatency latency) {
        disk.faults().setLatency(latency);
    }

    /** Sets the time that each command and query of the load takes. */
    void setCallNanos(long nanos) {
        callNanos = nanos;
    }

    @Override
    public void snapshotInstalled(GroupId group, LogPosition position) {
        time.sometimes().hit(MemorySimulation.INSTALLED_SNAPSHOT);
    }

    @Override
    public void halted(GroupId group, Fault fault) {
        time.fail(new SimulationError(id + " halted " + group + ": " + fault));
    }

    /** Counts commands. An empty command or query returns the count, and any other a result. */
    private final class Machine implements StateMachine {
        private long count;

        @Override
        public Payload apply(Command command) {
            count++;
            return query(command.payload());
        }

        @Override
        public Payload apply(Command command, EventSink events) {
            if (plan.events() && command.payload().size() > 0) {
                events.publish("changes", Payload.wrap(new byte[plan.resultBytes()]));
            }
            return apply(command);
        }

        @Override
        public Payload query(Payload query) {
            if (query.size() == 0) {
                return Payload.of(count);
            }
            if (callNanos > 0) {
                time.sleep(callNanos);
            }
            return Payload.wrap(new byte[plan.resultBytes()]);
        }

        @Override
        public SnapshotSource snapshot() {
            long captured = count;
            return out -> {
                out.writeLong(captured);
                out.write(new byte[plan.stateBytes()]);
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
            in.skipNBytes(plan.stateBytes());
        }
    }
}
