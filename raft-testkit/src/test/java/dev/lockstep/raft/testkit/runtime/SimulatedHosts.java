package dev.lockstep.raft.testkit.runtime;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.StorageInspection;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Three simulated hosts of one group, each of which can restart with another release. */
public final class SimulatedHosts {
    public static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final List<NodeId> VOTERS = NODES.stream().map(NodeId::of).toList();
    private static final List<PeerAddress> PEERS =
            VOTERS.stream().map(id -> new PeerAddress(id, id.value(), 1)).toList();

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final Map<String, SimulatedProcess> processes = new HashMap<>();
    private final Map<String, SimulatedDisk> disks = new HashMap<>();
    private final Map<String, RaftHost> hosts = new HashMap<>();
    private int boots;
    private UnaryOperator<Message> rewrite;

    /** Keeps the hosts that start from now on from telling their versions. */
    public void dropAttributes() {
        rewrite = RewritingTransport::withoutOptionalContent;
    }

    /** Gives the hosts that start from now on a {@link RewritingTransport}. */
    public void rewriteMessages(UnaryOperator<Message> rewrite) {
        this.rewrite = rewrite;
    }

    /** Starts or restarts a host, which is a witness if it has no state machine. */
    public RaftGroup start(String node, StateMachine machine, Consumer<RaftHost.Builder> settings) {
        kill(node);
        MachineClock clock = new MachineClock(time, 0, 0, 0);
        var process = new SimulatedProcess(time, clock, SchedulingDelays.CALM, node, boots++);
        processes.put(node, process);
        SimulatedDisk disk = disks.computeIfAbsent(node, name -> new SimulatedDisk(time, name));
        Transport transport = network.transport(NodeId.of(node), process, true);
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster("test")
                        .node(node)
                        .peers(PEERS)
                        .storage(
                                FileStorage.on(disk.mount(), time.random().fork("boot " + boots))
                                        .withSegmentBytes(64 << 10))
                        .transport(
                                rewrite == null
                                        ? transport
                                        : new RewritingTransport(transport, rewrite))
                        .workers(process)
                        .clock(clock)
                        .seed(boots);
        settings.accept(builder);
        try {
            hosts.put(node, builder.start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return machine == null
                ? host(node).openWitness("g", VOTERS)
                : host(node).open("g", VOTERS, machine);
    }

    public void kill(String node) {
        SimulatedProcess process = processes.remove(node);
        if (process != null) {
            process.kill();
            disks.get(node).losePower();
        }
    }

    /** Stops a host and does what {@code lockstep storage clear-fault} does. */
    public void clearFault(String node) throws IOException {
        kill(node);
        StorageInspection.clearFaults(disks.get(node).mount(), null);
        disks.get(node).losePower();
    }

    public SimulatedProcess process(String node) {
        return processes.get(node);
    }

    public SimulatedDisk disk(String node) {
        return disks.get(node);
    }

    public RaftHost host(String node) {
        return hosts.get(node);
    }

    public RaftGroup on(String node) {
        return host(node).group("g");
    }

    public List<String> halted() {
        return NODES.stream().filter(node -> on(node).status().fault() != null).toList();
    }

    public void lead(String node) {
        String leader = await(on(node).awaitLeader()).value();
        if (!leader.equals(node)) {
            await(on(leader).transferLeadership(NodeId.of(node)));
        }
    }

    /** Returns a function with which a state machine spends virtual time. */
    public Consumer<Duration> sleeper() {
        time.allowSleep();
        return duration -> time.sleep(duration.toNanos());
    }

    public void pass(long millis) {
        time.runFor(Duration.ofMillis(millis).toNanos());
    }

    public <T> T await(CompletableFuture<T> future) {
        for (int i = 0; i < 3_000 && !future.isDone(); i++) {
            pass(10);
        }
        if (!future.isDone()) {
            throw new AssertionError("the call has not completed in 30 simulated seconds");
        }
        return future.join();
    }
}
