package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/** Gives the tests of other packages a {@link SimulatedEnvironment}, which is not public. */
public final class SimulatedWorld {
    private final SimulatedEnvironment environment;

    public SimulatedWorld(List<NodeId> nodes, long seed) {
        environment = new SimulatedEnvironment(nodes, seed);
    }

    /** Creates a cluster like {@link RaftCluster#simulated}, and reports the world it runs in. */
    public static RaftCluster cluster(int nodes, long seed, Consumer<SimulatedWorld> created) {
        return new RaftCluster(
                nodes,
                all -> {
                    SimulatedWorld world = new SimulatedWorld(all, seed);
                    created.accept(world);
                    return world.environment;
                });
    }

    public RaftHost start(
            NodeId node, List<NodeId> listed, RaftOptions options, RaftListener listener)
            throws IOException {
        return environment.start(node, listed, options, listener);
    }

    public RaftHost start(
            NodeId node,
            List<NodeId> listed,
            RaftOptions options,
            RaftListener listener,
            boolean sharedMembership)
            throws IOException {
        return environment.start(node, listed, options, listener, sharedMembership);
    }

    public void witnesses(String... nodes) {
        environment.witnesses(nodes);
    }

    public void checkApart(List<NodeId> nodes) {
        environment.checkApart(nodes);
    }

    public RaftGroup open(
            RaftHost host, String group, List<NodeId> initialVoters, StateMachine machine) {
        return environment.open(host, group, initialVoters, machine);
    }

    public RaftGroup open(
            RaftHost host,
            String group,
            StateMachine machine,
            Function<StateMachine, RaftGroup> opener) {
        return environment.open(host, group, machine, opener);
    }

    public void stop(NodeId node, RaftHost host) throws IOException {
        environment.stop(node, host);
    }

    public void kill(NodeId node, RaftHost host) {
        environment.kill(node, host);
    }

    public SimulatedDisk disk(NodeId node) {
        return environment.disk(node);
    }

    public void wipe(NodeId node) {
        environment.wipe(node);
    }

    public SimulatedNetwork network() {
        return environment.network();
    }

    public void cut(NodeId one, NodeId other) {
        environment.cut(one, other);
    }

    public void heal(NodeId one, NodeId other) {
        environment.heal(one, other);
    }

    public RandomGenerator random() {
        return environment.random();
    }

    public boolean waitUntil(BooleanSupplier done, Duration timeout) {
        return environment.waitUntil(done, timeout);
    }

    public void pass(Duration time) {
        environment.pass(time);
    }

    public <T> T join(CompletableFuture<T> future) {
        return environment.join(future);
    }

    public String diagnostics() {
        return environment.diagnostics();
    }

    public void close(boolean keep) {
        environment.close(keep);
    }
}
