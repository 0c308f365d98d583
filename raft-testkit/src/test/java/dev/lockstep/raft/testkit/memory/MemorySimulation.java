package dev.lockstep.raft.testkit.memory;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.memory.MemoryPlan.Slow;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Overloads three hosts with small budgets, one of them slow, and restarts first one and then all
 * of them. The charges are checked after every event.
 */
final class MemorySimulation {
    static final String REJECTED = "memory: call rejected";
    static final String INSTALLED_SNAPSHOT = "memory: snapshot installed";
    static final String HALF_USED = "memory: half of the budget used";

    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000 * MILLI;
    private static final long TIMEOUT_NANOS = 60 * SECOND;
    private static final long BURST_INTERVAL_NANOS = 250 * MILLI;
    private static final int BURSTS_PER_PHASE = 12;
    private static final DiskLatency SLOW_DISK =
            new DiskLatency(2_000, 200 * MILLI, 400 * MILLI, 0, 0);

    private final VirtualTime time;
    private final SeededRandom random;
    private final MemoryPlan plan;
    private final SimulatedNetwork network;
    private final BudgetChecker checker;
    private final Flood flood;
    private final List<MemoryNode> nodes = new ArrayList<>();
    private int processes;
    private String phase = "startup";

    MemorySimulation(long seed) {
        time = new VirtualTime(seed);
        random = time.random().fork("memory");
        plan = MemoryPlan.draw(random);
        if (plan.slow() == Slow.STATE_MACHINE) {
            time.allowSleep();
        }
        network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
        checker = new BudgetChecker(plan);
        flood = new Flood(time, plan);
        for (int i = 0; i < 3; i++) {
            nodes.add(new MemoryNode(NodeId.of("n" + i), time, plan, network));
        }
    }

    /** Runs all phases, and returns the coverage conditions that they reached. */
    Set<String> run() throws IOException {
        try {
            startAll();
            setSlow(true);
            overload();
            restartOneUnderLoad();
            phase = "recovery";
            setSlow(false);
            writeEverywhere();
            awaitIdle();
            phase = "restart of all hosts";
            nodes.forEach(MemoryNode::kill);
            startAll();
            awaitIdle();
            closeUnderLoad();
        } catch (RuntimeException | AssertionError error) {
            throw new SimulationError(phase + " of " + plan, error);
        } finally {
            nodes.forEach(MemoryNode::kill);
        }
        if (checker.peakChargedBytes() > plan.budgetBytes() / 2) {
            time.sometimes().hit(HALF_USED);
        }
        return time.sometimes().counts().keySet();
    }

    private void startAll() throws IOException {
        for (MemoryNode node : nodes) {
            node.start(processes++);
        }
        writeEverywhere();
    }

    private void setSlow(boolean slow) {
        MemoryNode node = nodes.get(0);
        switch (plan.slow()) {
            case NOTHING -> {}
            case DISK -> node.setDiskLatency(slow ? SLOW_DISK : DiskLatency.FAST);
            case STATE_MACHINE -> node.setCallNanos(slow ? 20 * MILLI : 0);
            case LINK -> {
                long bytesPerSecond = slow ? plan.budgetBytes() / 4 : 1 << 30;
                for (MemoryNode peer : nodes.subList(1, nodes.size())) {
                    network.setBandwidth(node.id(), peer.id(), bytesPerSecond);
                    network.setBandwidth(peer.id(), node.id(), bytesPerSecond);
                }
            }
        }
    }

    /** The load must neither cause an election nor starve the group that has no part in it. */
    private void overload() {
        phase = "overload";
        List<Long> terms = terms();
        LightWriter light = new LightWriter(plan);
        sendBursts(BURSTS_PER_PHASE, light::writeThrough);
        CompletableFuture<Payload> quiet = write(nodes.get(1).quietGroup());
        for (int bursts = 0; !quiet.isDone(); bursts++) {
            if (bursts * BURST_INTERVAL_NANOS > plan.options().proposalTimeout().toNanos()) {
                throw BudgetChecker.violation(nodes.get(1), "starves a group without load");
            }
            sendBursts(1);
        }
        light.checkServed();
        // A leader with a slow disk hands over.
        if (plan.slow() != Slow.DISK && !terms().equals(terms)) {
            throw new SimulationError("election without a fault: terms " + terms + ", " + terms());
        }
    }

    private List<Long> terms() {
        return nodes.stream()
                .flatMap(node -> node.groups().stream())
                .map(group -> group.status().term())
                .toList();
    }

    private void restartOneUnderLoad() throws IOException {
        phase = "one host down";
        MemoryNode lagging = nodes.get(plan.restartsSlowHost() ? 0 : 1);
        lagging.kill();
        sendBursts(BURSTS_PER_PHASE);
        for (MemoryNode node : running()) {
            for (RaftGroup group : node.groups()) {
                CompletableFuture<Long> unused = group.snapshot();
            }
        }
        sendBursts(2);
        phase = "catch-up";
        lagging.start(processes++);
        sendBursts(BURSTS_PER_PHASE);
    }

    private void closeUnderLoad() throws IOException {
        phase = "close";
        for (MemoryNode node : nodes) {
            flood.burst(node);
            runUntil(() -> false, random.nextLong(3 * MILLI));
            node.host().close();
            if (node.host().memory().usedBytes() != 0) {
                throw BudgetChecker.violation(node, "has charges after it was closed");
            }
        }
    }

    private void sendBursts(int bursts) {
        sendBursts(bursts, node -> {});
    }

    private void sendBursts(int bursts, Consumer<MemoryNode> afterBurst) {
        for (int i = 0; i < bursts; i++) {
            MemoryNode flooded = random.pick(running());
            flood.burst(flooded);
            afterBurst.accept(flooded);
            // Queues are longest soon after a burst.
            long sampleNanos = random.nextLong(random.pick(List.of(MILLI, BURST_INTERVAL_NANOS)));
            runUntil(() -> false, sampleNanos);
            checker.checkPayloads(random.pick(running()));
            runUntil(() -> false, BURST_INTERVAL_NANOS - sampleNanos);
        }
    }

    private void writeEverywhere() {
        for (MemoryNode node : nodes) {
            List<CompletableFuture<Payload>> writes =
                    node.groups().stream().map(this::write).toList();
            for (int i = 0; i < writes.size(); i++) {
                if (!runUntil(writes.get(i)::isDone, TIMEOUT_NANOS)) {
                    throw BudgetChecker.violation(
                            node, "makes no progress: " + node.groups().get(i).status());
                }
            }
        }
    }

    /** Writes and then reads, and tries again until both succeed. */
    private CompletableFuture<Payload> write(RaftGroup group) {
        return group.propose(Payload.EMPTY)
                .thenCompose(written -> group.read(Payload.EMPTY))
                .exceptionallyCompose(
                        error -> {
                            CompletableFuture<Void> pause = new CompletableFuture<>();
                            time.after(100 * MILLI, "retry", () -> pause.complete(null));
                            return pause.thenCompose(paused -> write(group));
                        });
    }

    private void awaitIdle() {
        for (MemoryNode node : nodes) {
            if (!runUntil(() -> BudgetChecker.holdsOnlyCaches(node), TIMEOUT_NANOS)) {
                throw BudgetChecker.violation(node, "has charges although it is idle");
            }
        }
    }

    private boolean runUntil(BooleanSupplier done, long limitNanos) {
        return time.runUntil(
                () -> {
                    for (MemoryNode node : nodes) {
                        if (node.isRunning()) {
                            checker.checkCharges(node);
                        }
                    }
                    return done.getAsBoolean();
                },
                limitNanos);
    }

    private List<MemoryNode> running() {
        return nodes.stream().filter(MemoryNode::isRunning).toList();
    }

    @Override
    public String toString() {
        return "%s: at most %d KiB charged and %d KiB of payloads held"
                .formatted(plan, checker.peakChargedBytes() >> 10, checker.peakHeldBytes() >> 10);
    }
}
