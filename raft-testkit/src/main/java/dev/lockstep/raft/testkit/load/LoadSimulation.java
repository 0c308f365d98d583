package dev.lockstep.raft.testkit.load;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.net.NetworkFaults;
import dev.lockstep.raft.testkit.safety.SafetyChecker;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/**
 * Runs three voters under the sizes and speeds that a seed draws. The leader, its quorum and the
 * network never fail, so there must be no election and no unknown outcome.
 *
 * <p>An instance runs once and is not thread-safe.
 *
 * <p>A run proposes the largest command on the leader and on a follower, and then a burst of up to
 * 12,000 commands in 3 s. Under steady writes, the leader then takes a slow snapshot, and a new
 * node joins or a follower restarts. The checks are:
 *
 * <ul>
 *   <li>No election follows the first one.
 *   <li>Every command succeeds or fails with {@code Overloaded}. Single writes and reads, and most
 *       steady writes, succeed.
 *   <li>A joining node receives its snapshot at 80% of the link's bandwidth, with 3 s allowed for
 *       setup.
 *   <li>The lagging node installs at most one snapshot, and is an up-to-date voter within {@code
 *       work / (1 - load)}. Here {@code work} is the time to transfer, restore and replay what it
 *       lacks, and {@code load} is the share of the link or state machine that new writes use. No
 *       other node installs a snapshot.
 *   <li>The default snapshot interval writes at most 3 snapshot bytes per command byte.
 * </ul>
 *
 * <p>These checks catch the mutants that remove the following mechanisms, with the violation named:
 *
 * <ul>
 *   <li>flow control of bulk data: election
 *   <li>scaling of the snapshot interval: snapshot bytes per command byte
 *   <li>log retention for a lagging follower: second snapshot
 *   <li>admission by waiting time: unknown outcome
 *   <li>telling a busy state machine from a stuck one: election
 *   <li>pipelining of snapshot chunks: transfer time
 * </ul>
 *
 * <p>Simulations of an application's own state machine or of an explicit {@code FaultPlan} have no
 * load run. The simulator's totals count neither the events nor the virtual time of load runs.
 */
public final class LoadSimulation {
    /** The coverage conditions that a range of seeds must reach. */
    public static final List<String> GOALS =
            List.of(
                    "load: automatic snapshot",
                    "load: burst partly rejected",
                    "load: caught up from a snapshot",
                    "load: caught up from a snapshot of 1 GiB or more",
                    "load: caught up from the log",
                    "load: command outlasts the election timeout");

    private static final int VOTERS = 3;
    private static final int WARM_UP_COMMANDS = 50;
    private static final long BURST_NANOS = 3 * LoadPlan.SECOND;
    private static final long STEADY_NANOS = 10 * LoadPlan.SECOND;

    private final VirtualTime time;
    private final LoadPlan plan;
    private final List<LoadNode> nodes = new ArrayList<>();
    private final List<NodeId> voters;
    private int processes;
    private String phase = "startup";

    /** Creates a run whose plan is drawn from the seed of a new {@code time}. */
    public LoadSimulation(VirtualTime time) {
        this.time = time;
        plan = LoadPlan.draw(time.random().fork("load"));
        time.allowSleep();
        SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
        long latencyNanos = plan.roundTripNanos() / 2;
        network.setFaults(
                new NetworkFaults(latencyNanos * 9 / 10, latencyNanos, 0, 0, 0, 1, false, 0));
        network.setBandwidth(plan.linkBytesPerSecond());
        network.setPayloadScale(plan.scale());
        SafetyChecker safety = new SafetyChecker(time::fail);
        for (int i = 1; i <= VOTERS + 1; i++) {
            nodes.add(new LoadNode(NodeId.of("n" + i), time, plan, network, safety));
        }
        voters = nodes.stream().limit(VOTERS).map(LoadNode::id).toList();
    }

    /** Returns how often a run reached each of the {@link #GOALS}. */
    public static Map<String, Long> reachedGoals(VirtualTime run) {
        Map<String, Long> counts = new TreeMap<>(run.sometimes().counts());
        counts.keySet().retainAll(GOALS);
        return counts;
    }

    /**
     * Runs all phases.
     *
     * @throws SimulationError if a check fails
     */
    public void run() {
        try {
            int elected = elect();
            LoadNode leader = nodes.get(elected);
            LoadNode follower = nodes.get((elected + 1) % VOTERS);
            sendLargestCommands(leader, follower);
            sendBurst(plan.burstOnFollower() ? follower : leader);
            catchUpUnderLoad(leader, plan.joins() ? nodes.get(VOTERS) : follower);
            phase = "snapshot cost";
            new SnapshotCostCheck(plan, time.sometimes()).run();
        } catch (RuntimeException | AssertionError error) {
            String status = nodes.toString();
            time.recent().note(() -> status);
            throw new SimulationError("load run, " + phase, error);
        } finally {
            nodes.forEach(LoadNode::kill);
        }
    }

    private int elect() {
        nodes.subList(0, VOTERS).forEach(node -> node.start(voters, processes++));
        for (LoadNode node : nodes.subList(0, VOTERS)) {
            join("the first election", node.group().awaitReady(), plan.timeoutNanos());
        }
        GroupStatus status = nodes.get(0).group().status();
        nodes.forEach(node -> node.forbidElectionsAfter(status.term()));
        return voters.indexOf(status.leader());
    }

    private void sendLargestCommands(LoadNode leader, LoadNode follower) {
        phase = "largest command";
        write(leader, plan.maxCommandBytes());
        write(follower, plan.maxCommandBytes());
        if (plan.maxCommandBytes() > plan.linkBytesPerSecond()) {
            time.sometimes().hit("load: command outlasts the election timeout");
        }
    }

    private void sendBurst(LoadNode node) {
        phase = "burst";
        // A host can predict waiting times only after it has seen what commands cost.
        send(node, WARM_UP_COMMANDS);
        if (send(node, plan.burstCommands()).rejected() > 0) {
            time.sometimes().hit("load: burst partly rejected");
        }
        write(node, 0);
    }

    private LoadClient send(LoadNode node, int commands) {
        LoadClient client = new LoadClient(time, node.group(), 0);
        client.start(commands, BURST_NANOS / commands);
        await("the commands", client::isDone, 2 * BURST_NANOS + plan.timeoutNanos());
        return client;
    }

    private void catchUpUnderLoad(LoadNode leader, LoadNode lagging) {
        phase = "steady writes";
        lagging.kill();
        LoadClient client = new LoadClient(time, leader.group(), plan.scaled(plan.commandBytes()));
        client.start(Long.MAX_VALUE, plan.writeIntervalNanos());
        long steadyIndex = leader.group().status().commit();
        time.runFor(STEADY_NANOS);

        phase = "slow snapshot";
        leader.machine().slowDownNextSnapshot();
        // An automatic snapshot may have to finish first.
        join(
                "the snapshot",
                leader.group().snapshot(),
                plan.timeoutNanos() + 2 * plan.serializeNanos(plan.stateBytes()));

        phase = "catch-up";
        CatchUpBound bound = new CatchUpBound(time, plan, leader, lagging, steadyIndex);
        lagging.start(voters, processes++);
        bound.awaitCatchUp();

        client.stop();
        await("the writes", client::isDone, plan.timeoutNanos());
        if (client.rejected() > client.succeeded()) {
            throw new SimulationError("most of a sustainable load was rejected: " + client);
        }
        write(lagging, plan.commandBytes());
        if (nodes.stream().anyMatch(node -> node != lagging && !node.installed().isEmpty())) {
            throw new SimulationError("a follower that was never down needed a snapshot");
        }
    }

    /** Requires one write and one read to succeed. */
    private void write(LoadNode node, long bytes) {
        Payload command = Payload.wrap(new byte[plan.scaled(bytes)]);
        join("a write on " + node.id(), node.group().propose(command), plan.timeoutNanos());
        join("a read on " + node.id(), node.group().read(Payload.EMPTY), plan.timeoutNanos());
    }

    private void join(String what, CompletableFuture<?> future, long limitNanos) {
        await(what, future::isDone, limitNanos + LoadPlan.SECOND);
        try {
            future.join();
        } catch (CompletionException e) {
            throw new SimulationError(what + " failed without a fault", e);
        }
    }

    private void await(String what, BooleanSupplier done, long limitNanos) {
        if (!time.runUntil(done, limitNanos)) {
            throw new SimulationError(
                    what + " did not end within " + VirtualTime.seconds(limitNanos));
        }
    }

    /** Describes the plan. */
    @Override
    public String toString() {
        return plan + " at scale 1:" + plan.scale();
    }
}
