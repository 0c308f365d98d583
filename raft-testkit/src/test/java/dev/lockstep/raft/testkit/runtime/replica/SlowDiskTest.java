package dev.lockstep.raft.testkit.runtime.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.AutopilotOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.Workers;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.machines.Sum;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Slow and hung disks in simulated time. Node n0 leads at first. */
class SlowDiskTest {
    private static final long MILLI = 1_000_000;
    private static final long HUNG_MILLIS = 3_600_000;

    private final VirtualTime time = new VirtualTime(11);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final List<SimulatedDisk> disks = new ArrayList<>();
    private final List<SimulatedProcess> processes = new ArrayList<>();
    private final List<RaftHost> hosts = new ArrayList<>();
    private final long[] syncNanos = new long[5];
    private final SplittableRandom jitter = new SplittableRandom(1);
    private int otherPriority = 100;
    private int groups = 1;
    private boolean durable;
    private AutopilotOptions autopilot;

    private static final class DurableSum extends Sum implements DurableStateMachine {
        @Override
        public List<Note> open() {
            return List.of();
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> notes) {}

        @Override
        public void sync() {}

        @Override
        public void clear() {}
    }

    /**
     * Delays each task of a host's log loop. The latency of a simulated disk would not do: it
     * delays only the task after a sync, so that a single write is never slow.
     */
    private final class SlowLogLoop implements EventLoop {
        private final EventLoop loop;
        private final int node;

        SlowLogLoop(EventLoop loop, int node) {
            this.loop = loop;
            this.node = node;
        }

        @Override
        public void execute(Runnable task) {
            long nanos = syncNanos[node] + jitter.nextLong(syncNanos[node] / 10 + 1);
            time.after(nanos, "sync", () -> loop.execute(task));
        }

        @Override
        public Cancellation at(long deadlineNanos, Runnable task) {
            return loop.at(deadlineNanos, task);
        }

        @Override
        public boolean inLoop() {
            return loop.inLoop();
        }

        @Override
        public void close() {
            loop.close();
        }
    }

    private Workers workers(int node) {
        return new Workers() {
            @Override
            public EventLoop loop(String name) {
                EventLoop loop = processes.get(node).loop(name);
                return name.equals("log") ? new SlowLogLoop(loop, node) : loop;
            }

            @Override
            public boolean canStall() {
                return false;
            }
        };
    }

    private void start(int nodes) throws IOException {
        String[] peers =
                IntStream.range(0, nodes)
                        .mapToObj(i -> "n" + i + "=h:" + (i + 1))
                        .toArray(String[]::new);
        for (int i = 0; i < nodes; i++) {
            String node = "n" + i;
            MachineClock clock = MachineClock.exact(time);
            processes.add(new SimulatedProcess(time, clock, SchedulingDelays.CALM, node, 1));
            disks.add(new SimulatedDisk(time, node));
            RaftHost.Builder builder =
                    RaftHost.builder()
                            .cluster("test")
                            .node(node)
                            .peers(peers)
                            .storage(
                                    FileStorage.on(disks.get(i).mount(), time.random().fork(node))
                                            .withSegmentBytes(4 << 20))
                            .transport(network.transport(NodeId.of(node), processes.get(i), true))
                            .workers(workers(i))
                            .clock(clock)
                            .seed(i)
                            .coreThreads(1)
                            .applyThreads(1)
                            .options(
                                    RaftOptions.defaults()
                                            .with()
                                            .electionPriority(i == 0 ? 100 : otherPriority)
                                            .build());
            hosts.add((autopilot == null ? builder : builder.autopilot(autopilot)).start());
            for (int g = 0; g < groups; g++) {
                hosts.get(i).open("g" + g, durable ? new DurableSum() : new Sum());
            }
        }
        pass(10);
        for (RaftHost host : hosts.subList(1, nodes)) {
            for (RaftGroup group : host.groups()) {
                if (group.status().role() == Role.LEADER) {
                    CompletableFuture<?> unused = group.transferLeadership(NodeId.of("n0"));
                }
            }
        }
        pass(2);
        assertThat(ledBy(0)).isEqualTo(groups);
    }

    private void slow(long syncMillis, int... nodes) {
        for (int node : nodes) {
            syncNanos[node] = syncMillis * MILLI;
        }
    }

    private RaftGroup on(int node) {
        return hosts.get(node).group("g0");
    }

    private long ledBy(int node) {
        return hosts.get(node).groups().stream()
                .filter(group -> group.status().role() == Role.LEADER)
                .count();
    }

    private void pass(int seconds) {
        time.runFor(seconds * 1000 * MILLI);
    }

    /** Writes to every group through n1, five times per second. */
    private void write(int seconds) {
        for (int i = 0; i < 5 * seconds; i++) {
            for (RaftGroup group : hosts.get(1).groups()) {
                CompletableFuture<?> unused = group.propose(Payload.of(1));
            }
            time.runFor(200 * MILLI);
        }
    }

    private void assertCommitsWithin(long millis, int node) {
        CompletableFuture<?> write = on(node).propose(Payload.of(1));
        time.runFor(millis * MILLI);
        assertThat(write).isCompleted();
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"400, true", "400, false", "250, true", "900, true", "3600000, true"})
    void slowLeaderHandsOverOnceDespiteItsPriority(long syncMillis, boolean durable)
            throws IOException {
        this.durable = durable;
        otherPriority = 50;
        start(3);
        long term = on(1).status().term();
        slow(syncMillis, 0);
        write(12);
        assertThat(ledBy(0)).isZero();
        write(40);
        assertThat(on(1).status().term()).isEqualTo(term + 1);
        assertCommitsWithin(50, 1);
    }

    @Test
    void preferredLeaderReturnsAfterItsDiskRecovers() throws IOException {
        otherPriority = 50;
        start(3);
        slow(400, 0);
        write(12);
        slow(0, 0);
        write(20);
        assertThat(ledBy(0)).isZero();
        write(15);
        assertThat(ledBy(0)).isOne();
    }

    @Test
    @Tag("slow")
    void balancingMovesNoLeadershipToASlowDisk() throws IOException {
        groups = 6;
        start(3);
        slow(300, 0);
        write(12);
        for (int round = 0; round < 5; round++) {
            pass(1); // no write is in progress that would show the slow disk
            for (RaftHost host : hosts) {
                CompletableFuture<?> unused = host.balanceLeaders();
            }
            for (int step = 0; step < 100; step++) { // a slow leader would soon hand over again
                time.runFor(10 * MILLI);
                assertThat(ledBy(0)).isZero();
            }
            write(2);
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(longs = {150, 400, 1200, 2500})
    void leaderStaysWhenAllDisksAreSlowAlike(long syncMillis) throws IOException {
        start(3);
        long term = on(1).status().term();
        slow(syncMillis, 0, 1, 2);
        write(40);
        pass(20);
        assertThat(on(1).status().term()).isEqualTo(term);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(longs = {1200, 2500})
    void idleLeaderStaysWhenAllDisksAreSlowAlike(long syncMillis) throws IOException {
        start(3);
        long term = on(1).status().term();
        slow(syncMillis, 0, 1, 2);
        pass(60);
        assertThat(on(1).status().term()).isEqualTo(term);
    }

    @Test
    void idleLeaderWithAHungDiskHandsOver() throws IOException {
        start(3);
        slow(HUNG_MILLIS, 0);
        pass(4);
        assertThat(ledBy(1) + ledBy(2)).isOne();
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"0, 800", "2, 4000"})
    void latencySpikesOfOneDiskCauseNoElection(int node, long syncMillis) throws IOException {
        start(3);
        long term = on(1).status().term();
        for (int spike = 0; spike < 10; spike++) {
            slow(syncMillis, node);
            write(2);
            slow(0, node);
            write(3);
        }
        assertThat(on(1).status().term()).isEqualTo(term);
    }

    @Test
    void leaderWithASlowDiskCommitsAndReadsWithoutIt() throws IOException {
        start(3);
        slow(800, 0);
        assertCommitsWithin(50, 0);
        CompletableFuture<?> read = on(0).read(Payload.EMPTY);
        time.runFor(50 * MILLI);
        assertThat(read).isCompleted();
        assertThat(ledBy(0)).isOne();
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"3, 1200, 1", "3, 4000, 1", "5, 2500, 1", "3, 3000, 2", "5, 3000, 3"})
    void electionFinishesOnSlowDisks(int nodes, long syncMillis, int firstSlow) throws IOException {
        start(nodes);
        slow(syncMillis, IntStream.range(firstSlow, nodes).toArray());
        processes.get(0).kill();
        disks.get(0).kill();
        long commit = on(1).status().commit();
        time.runFor(12 * syncMillis * MILLI);
        assertThat(on(1).status().commit()).isGreaterThan(commit);
        long term = on(1).status().term();
        write(20);
        assertThat(on(1).status().term()).as("leadership is stable").isEqualTo(term);
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({HUNG_MILLIS + ", n3", "2500, n2"})
    void autopilotReplacesAHungVoterButNotASlowOne(long syncMillis, String third)
            throws IOException {
        autopilot =
                AutopilotOptions.defaults()
                        .withDeadAfter(Duration.ofSeconds(8))
                        .withStableAfter(Duration.ofSeconds(3))
                        .withStandbys("n3");
        start(4);
        slow(syncMillis, 2);
        write(20);
        assertThat(on(0).members().membership().voters())
                .extracting(ReplicaId::node)
                .extracting(NodeId::value)
                .containsExactly("n0", "n1", third);
    }
}
