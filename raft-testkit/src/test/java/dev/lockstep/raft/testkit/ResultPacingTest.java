package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.LazyResults;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * After many small results, a burst of commands returns three times the memory budget, to a
 * receiver that is slower than the state machine.
 */
class ResultPacingTest {
    private static final long SECOND = 1_000_000_000;
    private static final int BUDGET_BYTES = 16 << 20;
    private static final int BURST = 200;
    private static final Payload LARGE_RESULT = Payload.wrap(new byte[256 << 10]);

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final List<RaftGroup> groups = new ArrayList<>();
    private final List<RaftHost> hosts = new ArrayList<>();
    private int leader;
    private long callbackNanos;
    private long executorFreeNanos;
    private long peakBytes;

    @BeforeEach
    void startCluster() throws IOException {
        for (int i = 0; i < 3; i++) {
            start(i);
        }
        CompletableFuture<NodeId> elected = groups.get(0).awaitLeader();
        time.runUntil(elected::isDone, 10 * SECOND);
        leader = Integer.parseInt(elected.getNow(null).value().substring(1));
        time.runFor(SECOND);
    }

    @Test
    void slowCallbackExecutorGetsEveryResult() {
        RaftGroup group = groups.get(leader);
        assertThat(delivered(group, 1000, Payload.EMPTY)).isEqualTo(1000);
        callbackNanos = SECOND / 500;
        assertThat(delivered(group, BURST, Payload.of("large"))).isEqualTo(BURST);
        assertThat(peakBytes).isLessThan(BUDGET_BYTES);
    }

    @Test
    void followerOnAGigabitLinkGetsEveryResult() {
        RaftGroup group = groups.get((leader + 1) % 3);
        network.setBandwidth(125_000_000);
        assertThat(delivered(group, 1000, Payload.EMPTY)).isEqualTo(1000);
        assertThat(delivered(group, BURST, Payload.of("large"))).isEqualTo(BURST);
        assertThat(peakBytes).isLessThan(BUDGET_BYTES);
    }

    @Test
    void followerThatEncodesNoResultsLearnsTheirSizeFromReplies() {
        List<RaftGroup> lazyGroups =
                hosts.stream()
                        .map(host -> host.open("lazy", new LazyLargeResults(host.memory())))
                        .toList();
        assertThat(delivered(lazyGroups.get(0), 1, Payload.EMPTY)).isEqualTo(1);
        RaftGroup follower =
                lazyGroups.stream()
                        .filter(each -> each.status().role() == Role.FOLLOWER)
                        .findFirst()
                        .orElseThrow();
        assertThat(delivered(follower, 16, Payload.of("large"))).isEqualTo(16);
        callbackNanos = SECOND / 100;

        var calls =
                Stream.generate(() -> follower.propose(Payload.of("large"))).limit(BURST).toList();
        time.runUntil(
                CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))::isDone,
                30 * SECOND);

        // A refusal is definite, whereas a result that arrives without space is lost.
        assertThat(calls)
                .extracting(call -> call.handle((result, failure) -> failure).join())
                .noneMatch(OutcomeUnknown.class::isInstance)
                .containsNull();
    }

    /** Proposes a burst, and returns how many of its commands got their result. */
    private long delivered(RaftGroup group, int count, Payload command) {
        var calls = Stream.generate(() -> group.propose(command)).limit(count).toList();
        time.runUntil(
                CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))::isDone,
                30 * SECOND);
        return calls.stream()
                .filter(call -> call.isDone() && !call.isCompletedExceptionally())
                .count();
    }

    /** An executor with one thread, on which each callback takes {@link #callbackNanos}. */
    private void runCallback(Runnable callback) {
        executorFreeNanos = Math.max(executorFreeNanos, time.now()) + callbackNanos;
        time.after(executorFreeNanos - time.now(), "callback", callback);
    }

    private void start(int i) throws IOException {
        String name = "n" + i;
        MachineClock clock = MachineClock.exact(time);
        SimulatedProcess process =
                new SimulatedProcess(time, clock, SchedulingDelays.CALM, name, i);
        RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node(name)
                        .peers("n0=simulated:1", "n1=simulated:2", "n2=simulated:3")
                        .storage(
                                FileStorage.on(
                                                new SimulatedDisk(time, name).mount(),
                                                time.random().fork(name))
                                        .withSegmentBytes(256 << 10))
                        .transport(network.transport(NodeId.of(name), process, true))
                        .workers(process)
                        .clock(clock)
                        .seed(i)
                        .coreThreads(1)
                        .applyThreads(1)
                        .callbacks(this::runCallback)
                        .memoryBytes(BUDGET_BYTES)
                        .start();
        groups.add(host.open("g", new LargeResults(host.memory())));
        hosts.add(host);
    }

    private final class LazyLargeResults extends LargeResults implements LazyResults {
        LazyLargeResults(MemoryBudget budget) {
            super(budget);
        }

        @Override
        public Supplier<Payload> applyLazily(Command command, EventSink events) {
            return () -> apply(command);
        }
    }

    /** Returns a large result for every command that is not empty. */
    private class LargeResults implements StateMachine {
        private final MemoryBudget budget;

        LargeResults(MemoryBudget budget) {
            this.budget = budget;
        }

        @Override
        public Payload apply(Command command) {
            peakBytes = Math.max(peakBytes, budget.usedBytes(MemoryUse.RESULTS));
            return command.payload().size() == 0 ? Payload.EMPTY : LARGE_RESULT;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
