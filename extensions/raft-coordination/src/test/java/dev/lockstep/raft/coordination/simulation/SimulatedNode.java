package dev.lockstep.raft.coordination.simulation;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;

/** A machine that hosts a replica of the coordination group. Its disk survives restarts. */
final class SimulatedNode {
    static final String PEERS = "n1=simulated:1,n2=simulated:2,n3=simulated:3";

    final NodeId id;
    SimulatedProcess process;
    RaftGroup group;
    private final CoordinationSimulation simulation;
    private final SimulatedDisk disk;

    SimulatedNode(CoordinationSimulation simulation, NodeId id) {
        this.simulation = simulation;
        this.id = id;
        disk = new SimulatedDisk(simulation.time, id.value());
        disk.faults().setLatency(DiskLatency.FAST);
    }

    void startIfDown() {
        if (process == null || !process.alive()) {
            start(
                    host ->
                            Coordination.builder()
                                    .clock(process.clock())
                                    .workers(process)
                                    .open(host));
        }
    }

    void start(Consumer<RaftHost> openGroup) {
        process = simulation.newProcess(id.value());
        try {
            RaftHost host =
                    RaftHost.builder()
                            .cluster("test")
                            .node(id.value())
                            .peers(PEERS)
                            .storage(
                                    FileStorage.on(
                                                    disk.mount(),
                                                    simulation
                                                            .random()
                                                            .fork("storage " + process.number()))
                                            .withSegmentBytes(64 << 10))
                            .transport(simulation.network.transport(id, process, true))
                            .options(
                                    simulation
                                            .options
                                            .with()
                                            .snapshotEntries(100)
                                            .keptLogBytes(1024)
                                            .compareStateEvery(50)
                                            .build())
                            .workers(process)
                            .clock(process.clock())
                            .seed(simulation.random().nextLong())
                            .coreThreads(1)
                            .applyThreads(1)
                            .listener(new FailureListener())
                            .start();
            openGroup.accept(host);
            group = host.group("coordination");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void kill() {
        process.kill();
        disk.losePower();
    }

    /** Makes a stopped host forget what the others support. */
    void forgetCapabilities() {
        try {
            disk.mount().delete("capabilities");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    boolean isLeader() {
        return process.alive() && group.status().role() == Role.LEADER;
    }

    private final class FailureListener implements RaftListener {
        @Override
        public void halted(GroupId group, Fault fault) {
            simulation.time.fail(new AssertionError(id + " halted: " + fault));
        }

        @Override
        public void statesDiffer(GroupId group, long index, String evidence) {
            simulation.time.fail(
                    new AssertionError("replicas differ at " + index + ": " + evidence));
        }
    }
}
