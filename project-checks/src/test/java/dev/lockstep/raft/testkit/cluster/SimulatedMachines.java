package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.checks.lifecycle.Machines;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Runs the lifecycle suite in virtual time, with Raft's safety checks. It is in the testkit's
 * package because the exported cluster has no witnesses, placements or lost disks.
 */
public final class SimulatedMachines implements Machines {
    private final SimulatedEnvironment environment;
    private final boolean checksStateMachines;

    public SimulatedMachines(long seed) {
        this(seed, true);
    }

    private SimulatedMachines(long seed, boolean checksStateMachines) {
        environment = new SimulatedEnvironment(ids(NODES), seed);
        environment.varyCoreLoops();
        this.checksStateMachines = checksStateMachines;
    }

    /** Checks only elections and logs, for a scenario in which a replica is meant to differ. */
    public static SimulatedMachines withUncheckedStateMachines(long seed) {
        return new SimulatedMachines(seed, false);
    }

    private static List<NodeId> ids(Collection<String> nodes) {
        return nodes.stream().map(NodeId::of).toList();
    }

    @Override
    public RaftHost start(
            String node,
            Collection<String> peers,
            Collection<String> witnesses,
            RaftOptions options)
            throws IOException {
        environment.witnesses(witnesses.toArray(String[]::new));
        return environment.start(NodeId.of(node), ids(peers), options, new RaftListener() {});
    }

    @Override
    public RaftGroup open(
            RaftHost host,
            String group,
            StateMachine machine,
            Function<StateMachine, RaftGroup> opener) {
        return checksStateMachines
                ? environment.open(host, group, machine, opener)
                : opener.apply(machine);
    }

    @Override
    public void kill(RaftHost host) {
        environment.kill(host.identity().node(), host);
    }

    @Override
    public void wipe(String node) {
        environment.wipe(NodeId.of(node));
    }

    @Override
    public boolean waitUntil(BooleanSupplier done, Duration timeout) {
        return environment.waitUntil(done, timeout);
    }

    @Override
    public boolean isSimulated() {
        return true;
    }

    @Override
    public void close() {
        environment.close(false);
    }
}
