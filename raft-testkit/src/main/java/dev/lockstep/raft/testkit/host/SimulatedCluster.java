package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.AutopilotOptions;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.safety.SafetyChecker;
import dev.lockstep.raft.testkit.wire.WireRoundTrip;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The machines of one run, with their shared network, time and safety checker. */
public final class SimulatedCluster {
    public static final GroupId GROUP = GroupId.of("registers");

    private static final int FIRST_PORT = 7001;

    private final VirtualTime time;
    private final ClusterSetup setup;
    private final SimulatedNetwork network;
    private final SafetyChecker safety;
    private final List<PeerAddress> peers = new ArrayList<>();
    private final List<NodeId> initialVoters = new ArrayList<>();

    /** The machines in service; excludes unused spares. */
    private final List<SimulatedMachine> machines = new ArrayList<>();

    private final ArrayDeque<SimulatedMachine> spares = new ArrayDeque<>();
    private final Map<NodeId, String> zones = new TreeMap<>();
    private int processCount;
    private boolean shortOfMemory;
    private @Nullable AutopilotOptions autopilot;
    private @Nullable CheckpointFiles checkpoints;

    public SimulatedCluster(
            VirtualTime time, ClusterSetup setup, Supplier<StateMachine> application) {
        this.time = time;
        this.setup = setup;
        this.network =
                new SimulatedNetwork(
                        time,
                        setup.wireCodec()
                                ? new WireRoundTrip(new Versions())
                                : MessageCodec.BY_REFERENCE);
        this.safety = new SafetyChecker(time::fail, time.sometimes()::hit);
        network.setFaults(setup.network());
        // A real transport delivers at most once. The protocol also tolerates duplicates, except of
        // a forwarded command outside a session, which would be appended once per delivery.
        network.repeatOnly(
                message ->
                        !(message instanceof ForwardProposal forward
                                && forward.kind() == EntryKind.COMMAND));
        for (int i = 1; i <= setup.nodes() + setup.spares(); i++) {
            NodeId node = NodeId.of("n" + i);
            peers.add(new PeerAddress(node, "simulated", FIRST_PORT + i));
            SimulatedMachine machine =
                    new SimulatedMachine(this, node, isWitness(setup, i) ? null : application);
            if (i <= setup.nodes()) {
                initialVoters.add(node);
                machines.add(machine);
            } else {
                spares.add(machine);
            }
        }
    }

    /** If the group has a witness, the first spare is a witness too, so that it can replace it. */
    private static boolean isWitness(ClusterSetup setup, int number) {
        return setup.witness() > 0 && (number == setup.witness() || number == setup.nodes() + 1);
    }

    public VirtualTime time() {
        return time;
    }

    public ClusterSetup setup() {
        return setup;
    }

    public SimulatedNetwork network() {
        return network;
    }

    public SafetyChecker safety() {
        return safety;
    }

    public RaftOptions options() {
        return setup.options();
    }

    /** Enables the autopilot on hosts that boot from now on. */
    public void enableAutopilot(AutopilotOptions options) {
        autopilot = options;
    }

    /** Sets the zone that a node names from its next boot. */
    public void setZone(NodeId node, String zone) {
        zones.put(node, zone);
    }

    /** Gives hosts that boot from now on a {@link MemoryShortage}. */
    public void enableMemoryShortage() {
        shortOfMemory = true;
    }

    /**
     * Gives the durable state machines checkpoints. Called before the first boot.
     *
     * @param killUntilNanos the time until which a receiver may be killed in its download, or 0
     * @return the files, which the caller must close
     */
    public CheckpointFiles enableCheckpoints(long killUntilNanos) {
        checkpoints = new CheckpointFiles(this, killUntilNanos);
        return checkpoints;
    }

    @Nullable CheckpointFiles checkpoints() {
        return checkpoints;
    }

    boolean isShortOfMemory() {
        return shortOfMemory;
    }

    RaftHost.Builder hostBuilder(NodeId node) {
        long memoryBytes =
                shortOfMemory ? MemoryBudget.MIN_LIMIT_BYTES : SimulatedProcess.MEMORY_BYTES;
        RaftHost.Builder builder = RaftHost.builder().memoryBytes(memoryBytes);
        String zone = zones.get(node);
        if (zone != null) {
            builder.zone(zone);
        }
        return autopilot == null ? builder : builder.autopilot(autopilot);
    }

    /** Lists only machines in service, because a host that never starts would block bootstrap. */
    List<PeerAddress> peers() {
        List<NodeId> inService = nodes();
        return peers.stream().filter(peer -> inService.contains(peer.node())).toList();
    }

    /** Returns the initial voters: all machines except the spares. */
    public List<NodeId> initialVoters() {
        return initialVoters;
    }

    public boolean isInitialVoter(SimulatedMachine machine) {
        return initialVoters.contains(machine.node());
    }

    /** Puts an unused spare into service; returns null if none is left. */
    public @Nullable SimulatedMachine takeSpare() {
        SimulatedMachine spare = spares.poll();
        if (spare != null) {
            machines.add(spare);
        }
        return spare;
    }

    public List<SimulatedMachine> machines() {
        return machines;
    }

    public List<NodeId> nodes() {
        return machines.stream().map(SimulatedMachine::node).toList();
    }

    /** Returns the machines that are not permanently lost. */
    public List<SimulatedMachine> alive() {
        return machines.stream().filter(machine -> !machine.isLost()).toList();
    }

    /** Returns the surviving machines that are not witnesses. */
    public List<SimulatedMachine> aliveWithState() {
        return alive().stream().filter(machine -> !machine.isWitness()).toList();
    }

    /** Returns the machine that claims leadership in the highest term, or null. */
    public @Nullable SimulatedMachine leader() {
        SimulatedMachine latest = null;
        for (SimulatedMachine machine : machines) {
            if (machine.leads() && (latest == null || machine.term() > latest.term())) {
                latest = machine;
            }
        }
        return latest;
    }

    int nextProcessId() {
        return processCount++;
    }

    private final class Versions implements WireRoundTrip.Versions {
        @Override
        public boolean isNext(NodeId node) {
            return machines.stream()
                    .anyMatch(machine -> machine.node().equals(node) && machine.isNextVersion());
        }

        @Override
        public void crossed(boolean toNext) {
            time.sometimes()
                    .hit(
                            toNext
                                    ? "sent from this version to the next"
                                    : "sent from the next version to this");
        }
    }
}
