package dev.lockstep.raft.testkit.runtime.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Workers;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader whose snapshots fail hands over at its log limit, but only if that helps the group. */
@Tag("simulation")
class LogLimitHandoverTest {
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final int LOG_BYTES = 24 * SEGMENT_BYTES;
    private static final int COMMAND_BYTES = 8 << 10;

    /** These commands are twice as large as the log. */
    private static final int WRITES = 2 * LOG_BYTES / COMMAND_BYTES;

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final List<SimulatedProcess> processes = new ArrayList<>();
    private final List<RaftHost> hosts = new ArrayList<>();
    private final List<RaftGroup> groups = new ArrayList<>();

    /** The hosts on which snapshots fail. */
    private final Set<Integer> broken = new HashSet<>();

    private RaftOptions options = RaftOptions.defaults();
    private long snapshotDelayNanos;
    private int witness = -1;
    private long firstTerm;

    private final class Counter implements StateMachine {
        private final int host;
        private long count;

        Counter(int host) {
            this.host = host;
        }

        @Override
        public Payload apply(Command command) {
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long copy = count;
            return out -> {
                if (broken.contains(host)) {
                    throw new IOException("the scratch directory is gone");
                }
                out.writeLong(copy);
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    private final class DelayedLoop implements EventLoop {
        private final EventLoop loop;

        DelayedLoop(EventLoop loop) {
            this.loop = loop;
        }

        @Override
        public void execute(Runnable task) {
            Cancellation unused = loop.at(time.now() + snapshotDelayNanos, task);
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

    private Workers withSlowSnapshots(SimulatedProcess process) {
        return new Workers() {
            @Override
            public EventLoop loop(String name) {
                EventLoop loop = process.loop(name);
                return name.startsWith("snapshot") ? new DelayedLoop(loop) : loop;
            }

            @Override
            public boolean canStall() {
                return false;
            }
        };
    }

    /** Starts the hosts, of which the first leads. */
    private void start(int count) throws IOException {
        List<PeerAddress> peers =
                IntStream.range(0, count)
                        .mapToObj(i -> new PeerAddress(node(i), "n" + i, 1))
                        .toList();
        for (int i = 0; i < count; i++) {
            MachineClock clock = MachineClock.exact(time);
            SimulatedProcess process =
                    new SimulatedProcess(time, clock, SchedulingDelays.CALM, "n" + i, i);
            RaftHost host =
                    RaftHost.builder()
                            .cluster("test")
                            .node("n" + i)
                            .peers(peers)
                            .storage(
                                    FileStorage.on(
                                                    new SimulatedDisk(time, "n" + i).mount(),
                                                    time.random().fork("disk" + i))
                                            .withSegmentBytes(SEGMENT_BYTES)
                                            .withLogBytes(LOG_BYTES))
                            .transport(network.transport(node(i), process, true))
                            .workers(withSlowSnapshots(process))
                            .options(options)
                            .clock(clock)
                            .seed(1)
                            .start();
            processes.add(process);
            hosts.add(host);
            groups.add(i == witness ? host.openWitness("g") : host.open("g", new Counter(i)));
        }
        await(groups.get(0).awaitReady());
        for (int i = 1; i < count; i++) {
            if (leads(i)) {
                await(groups.get(i).transferLeadership(node(0)));
            }
        }
        pass(500);
        assertThat(leads(0)).isTrue();
        firstTerm = groups.get(0).status().term();
    }

    private static NodeId node(int host) {
        return NodeId.of("n" + host);
    }

    private boolean leads(int host) {
        return groups.get(host).status().role() == Role.LEADER;
    }

    private long handovers() {
        return groups.get(1).status().term() - firstTerm;
    }

    private void pass(int millis) {
        time.runFor(Duration.ofMillis(millis).toNanos());
    }

    private <T> T await(CompletableFuture<T> future) {
        assertThat(time.runUntil(future::isDone, Duration.ofMinutes(1).toNanos())).isTrue();
        return future.join();
    }

    /** Sends {@link #WRITES} commands in bursts, and returns how many failed. */
    private long flood(int burst) {
        long failed = 0;
        for (int sent = 0; sent < WRITES; sent += burst) {
            List<CompletableFuture<Boolean>> calls = new ArrayList<>();
            for (int i = 0; i < burst; i++) {
                Payload command = Payload.wrap(new byte[COMMAND_BYTES]);
                calls.add(groups.get(1).propose(command).handle((result, e) -> e != null));
            }
            failed += calls.stream().filter(this::await).count();
            pass(50);
        }
        return failed;
    }

    private void assertOneHandoverRestoresWrites() {
        assertThat(flood(1)).isLessThan(5); // until the leader's next heartbeats
        assertThat(leads(0)).isFalse();
        assertThat(flood(1)).isZero();
        assertThat(handovers()).isEqualTo(1);
    }

    @Test
    void leaderWhoseSnapshotsFailHandsOverAtItsLimit() throws IOException {
        start(3);
        broken.add(0);
        assertOneHandoverRestoresWrites();
    }

    @Test
    @Tag("slow")
    void successorIsAFollowerWhoseSnapshotsSucceed() throws IOException {
        start(5);
        broken.addAll(List.of(0, 2));
        prefer(0, 2);
        assertOneHandoverRestoresWrites();
    }

    @Test
    @Tag("slow")
    void witnessCountsForTheQuorumButDoesNotLead() throws IOException {
        witness = 2;
        start(3);
        broken.add(0);
        flood(1);
        assertThat(flood(1)).isZero();
        assertThat(leads(1)).isTrue();
        assertThat(handovers()).isEqualTo(1);
    }

    private void prefer(Integer... preferred) {
        for (int i = 0; i < hosts.size(); i++) {
            if (!List.of(preferred).contains(i)) {
                hosts.get(i).changeOptions(Map.of("election-priority", "50"), List.of());
            }
        }
    }

    @Test
    @Tag("slow")
    void preferredHostLeadsAgainOnlyAfterASnapshotOfItsOwn() throws IOException {
        start(3);
        prefer(0);
        broken.add(0);
        assertOneHandoverRestoresWrites();
        pass(60_000);
        assertThat(handovers()).isEqualTo(1);

        broken.clear();
        await(groups.get(1).propose(Payload.EMPTY));
        pass(20_000);
        await(groups.get(0).snapshot());
        pass(20_000);
        assertThat(leads(0)).isTrue();
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"3, 1, 0", "3, 32, 0", "5, 8, 0", "3, 8, 3"})
    void leaderStaysIfAllHostsFailAlike(int count, int burst, int snapshotSeconds)
            throws IOException {
        start(count);
        IntStream.range(0, count).forEach(broken::add);
        snapshotDelayNanos = Duration.ofSeconds(snapshotSeconds).toNanos();
        assertThat(flood(burst)).isPositive();
        pass(60_000);
        assertThat(handovers()).isZero();
    }

    @Test
    @Tag("slow")
    void leadershipCanStillBeMovedIfAllHostsFailAlike() throws IOException {
        start(3);
        broken.addAll(List.of(0, 1, 2));
        assertThat(flood(1)).isPositive();
        await(groups.get(0).transferLeadership(null));
        pass(30_000);
        assertThat(handovers()).isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void leaderStaysIfSnapshotsAreMerelySlow() throws IOException {
        start(3);
        snapshotDelayNanos = Duration.ofSeconds(10).toNanos();
        assertThat(flood(1)).isPositive();
        assertThat(handovers()).isZero();
    }

    @Test
    @Tag("slow")
    void failedSnapshotFarFromTheLimitChangesNoLeader() throws IOException {
        start(3);
        broken.addAll(List.of(0, 1));
        await(groups.get(0).propose(Payload.EMPTY));
        pass(500);
        for (int host : broken) {
            Throwable failure = await(groups.get(host).snapshot().handle((index, e) -> e));
            assertThat(failure).isNotNull();
        }
        pass(30_000);
        assertThat(handovers()).isZero();
        prefer(1);
        pass(30_000);
        assertThat(leads(1)).isTrue();
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {2, 3})
    void leaderStaysIfNoQuorumCanWriteWithoutIt(int count) throws IOException {
        start(count);
        processes.subList(2, count).forEach(SimulatedProcess::kill);
        broken.add(0);
        assertThat(flood(8)).isPositive();
        pass(30_000);
        assertThat(handovers()).isZero();
    }

    @Test
    @Tag("slow")
    void quiescentLeaderHandsOverOnceItsFollowersHaveRecovered() throws IOException {
        options = options.with().sleepAfter(Duration.ofSeconds(3)).build();
        start(3);
        broken.addAll(List.of(0, 1, 2));
        assertThat(flood(8)).isPositive();
        pass(60_000);
        broken.removeAll(List.of(1, 2));
        flood(1);
        assertThat(flood(1)).isZero();
        assertThat(handovers()).isEqualTo(1);
    }
}
