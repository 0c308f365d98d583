package dev.lockstep.raft.testkit.partial;

import static dev.lockstep.raft.testkit.partial.GroupHistory.WRITE_INTERVAL_NANOS;
import static dev.lockstep.raft.testkit.partial.Plan.ELECTION_NANOS;
import static dev.lockstep.raft.testkit.partial.Plan.FAULT_NANOS;
import static dev.lockstep.raft.testkit.partial.Plan.MILLI;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.logging.QuietLogging;
import dev.lockstep.raft.testkit.safety.SafetyChecker;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Runs one plan under a light load. The episodes of the fault depend only on the seed. */
final class PartialFaultSimulation {
    private static final long STARTUP_NANOS = 20 * ELECTION_NANOS;
    private static final long RECOVERY_NANOS = 15 * ELECTION_NANOS;
    private static final long BALANCE_INTERVAL_NANOS = 10 * ELECTION_NANOS;

    private final Plan plan;
    private final VirtualTime time;
    private final SimulatedNetwork network;
    private final MessageFilter filter;
    private final Map<NodeId, Node> nodes = new LinkedHashMap<>();
    private final Map<GroupId, GroupHistory> histories = new LinkedHashMap<>();
    private int processes;

    private PartialFaultSimulation(Plan plan) {
        this.plan = plan;
        time = new VirtualTime(plan.seed());
        network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
        filter = new MessageFilter(time, network);
        for (int i = 0; i < plan.groups(); i++) {
            histories.put(GroupId.of("g" + i), new GroupHistory(this::now));
        }
        SafetyChecker safety = new SafetyChecker(time::fail);
        for (NodeId id : plan.nodes()) {
            nodes.put(id, new Node(id, plan, time, filter, safety, histories));
        }
    }

    /**
     * Returns the history of each group.
     *
     * @param transfers false for the baseline, which is the same run until just before the fault
     */
    static List<GroupHistory> run(Plan plan, boolean transfers) throws IOException {
        boolean wasQuiet = QuietLogging.setQuiet(true);
        try {
            return new PartialFaultSimulation(plan).run(transfers);
        } finally {
            QuietLogging.setQuiet(wasQuiet);
        }
    }

    private List<GroupHistory> run(boolean transfers) throws IOException {
        for (Node node : nodes.values()) {
            node.start(processes++);
        }
        runUntil(-STARTUP_NANOS * 3 / 4);
        SeededRandom random = time.random().fork("schedule");
        for (Node node : nodes.values()) {
            repeat(random.nextLong(WRITE_INTERVAL_NANOS), WRITE_INTERVAL_NANOS, node::write);
            if (plan.balances()) {
                repeat(0, BALANCE_INTERVAL_NANOS, node::balance);
            }
        }
        runUntil(-ELECTION_NANOS / 2);
        if (!transfers) {
            filter.preventTransfers();
        }
        for (long next = 0; next < FAULT_NANOS; next += vary(plan.offMillis(), random)) {
            runUntil(next);
            beginFault();
            next += plan.isContinuous() ? FAULT_NANOS : vary(plan.onMillis(), random);
            runUntil(Math.min(next, FAULT_NANOS));
            endFault();
        }
        runUntil(FAULT_NANOS + RECOVERY_NANOS);
        return List.copyOf(histories.values());
    }

    private void beginFault() {
        NodeId faulty = plan.faulty();
        Node node = nodes.get(faulty);
        long delay = plan.delayMillis() * MILLI;
        switch (plan.kind()) {
            case FLAPPING ->
                    network.partition(
                            List.of(faulty),
                            plan.nodes().stream().filter(plan::isHealthy).toList());
            case PAUSES -> node.process().pause();
            case CRASHES -> node.kill();
            case LARGE_PACKETS_LOST -> filter.loseLargePackets(faulty);
            case SLOW_LINK -> {
                network.slow(faulty, plan.peer(), delay / 2);
                network.slow(plan.peer(), faulty, delay / 2);
            }
            case BROKEN_LINK -> network.partition(List.of(faulty), List.of(plan.peer()));
            case ONE_WAY_LINK -> network.cut(faulty, plan.peer());
            case SLOW_DISK ->
                    node.setDiskLatency(new DiskLatency(2_000, delay, delay * 5 / 4, 0, 0));
        }
    }

    private void endFault() throws IOException {
        Node node = nodes.get(plan.faulty());
        switch (plan.kind()) {
            case FLAPPING, SLOW_LINK, BROKEN_LINK, ONE_WAY_LINK -> network.mendAll();
            case PAUSES -> node.process().resume();
            case CRASHES -> node.start(processes++);
            case LARGE_PACKETS_LOST -> filter.loseLargePackets(null);
            case SLOW_DISK -> node.setDiskLatency(DiskLatency.FAST);
        }
    }

    private static long vary(int millis, SeededRandom random) {
        return millis * MILLI * random.nextInt(75, 126) / 100;
    }

    private void repeat(long delayNanos, long intervalNanos, Runnable task) {
        time.after(
                delayNanos,
                "application",
                () -> {
                    task.run();
                    repeat(intervalNanos, intervalNanos, task);
                });
    }

    private void runUntil(long nanos) {
        time.runFor(Math.max(0, nanos - now()));
    }

    private long now() {
        return time.now() - STARTUP_NANOS;
    }
}
