package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.disk.DiskLatency;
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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Steps the wall clocks of three simulated hosts, and compares log time with virtual time. */
class WrongClockTest {
    private static final long MILLI = 1_000_000;
    private static final long YEAR = 365L * 24 * 3_600_000;

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final List<Host> hosts = List.of(new Host("n1"), new Host("n2"), new Host("n3"));
    private RaftOptions options =
            RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(5)).build();
    private int processes;
    private long markedLogMillis;
    private long markedNanos;

    @ParameterizedTest
    @ValueSource(longs = {YEAR, -YEAR, 700, -700})
    void clockStepOnTheLeaderChangesNoDuration(long step) throws IOException {
        startAll();
        mark();
        leader().clock.jumpWall(step);
        assertThat(leader().group.clockOffsetMillis()).isCloseTo(-step, within(20L));
        assertRealTimeAfter(3_000);
        leader().clock.jumpWall(-step);
        assertRealTimeAfter(30_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR, -YEAR})
    void failoverKeepsTheTimeOfQuiescence(long step) throws IOException {
        startAll();
        mark();
        followers().forEach(host -> host.clock.jumpWall(step));
        time.runFor(60_000 * MILLI);
        leader().kill();
        assertRealTimeAfter(5_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR, -YEAR})
    void rollingRestartOfAnIdleGroupKeepsTheTime(long step) throws IOException {
        startAll();
        mark();
        hosts.forEach(host -> host.clock.jumpWall(step));
        time.runFor(30_000 * MILLI);
        for (Host host : followers()) {
            host.kill();
            host.start();
            time.runFor(3_000 * MILLI);
        }
        leader().kill();
        assertRealTimeAfter(5_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR, -YEAR})
    void restartedCandidateTakesTheTimeOfItsVoter(long step) throws IOException {
        startAll();
        Host leader = leader();
        List<Host> followers = followers();
        Host candidate = followers.get(1);
        network.cut(NodeId.of(leader.name), NodeId.of(followers.get(0).name));
        mark(); // the other follower lacks this entry, so it cannot lead
        leader.kill();
        candidate.kill();
        time.runFor(10_000 * MILLI);
        candidate.clock.jumpWall(step);
        candidate.start();
        assertRealTimeAfter(5_000);
    }

    @ParameterizedTest
    @CsvSource({"0,1", "1,1", "2,1", "0,-1", "1,-1", "2,-1"})
    void oneWrongClockIsOutvotedWhenAllHostsStart(int wrong, int years) throws IOException {
        hosts.get(wrong).clock.jumpWall(years * YEAR);
        startAll();
        assertThat(hosts.get((wrong + 1) % 3).group.clockOffsetMillis()).isCloseTo(0, within(20L));
        mark();
        hosts.forEach(Host::kill);
        time.runFor(3_600_000 * MILLI);
        startAll();
        assertRealTimeAfter(0);
    }

    @ParameterizedTest
    @CsvSource({"60000,98,1", "60000,102,1", "60000,102,-1", "3000,98,1", "3000,102,-1"})
    void abandonedSessionExpiresAtItsTimeout(long timeoutMillis, int percent, int years)
            throws IOException {
        options = options.with().sessionTimeout(Duration.ofMillis(timeoutMillis)).build();
        startAll();
        Host client = followers().get(0);
        SessionId session = join(client.group.openSession()).id();
        client.kill();
        leader().clock.jumpWall(years * YEAR);
        time.runFor(timeoutMillis * percent / 100 * MILLI);

        Throwable failure =
                join(
                        leader().group
                                .proposeOnce(new SessionCommand(session, 1, 1, Payload.EMPTY))
                                .handle((response, thrown) -> thrown));
        if (percent < 100) {
            assertThat(failure).isNull();
        } else {
            assertThat(((NotDone) failure).reason()).isEqualTo(NotDone.Reason.SESSION_EXPIRED);
        }
    }

    @Test
    void smallOffsetIsCorrectedOnEveryReplica() throws IOException {
        options = options.with().sleepAfter(Duration.ZERO).build();
        startAll();
        hosts.forEach(host -> host.clock.jumpWall(-30));
        time.runFor(45_000 * MILLI);
        for (Host host : hosts) {
            assertThat(host.group.clockOffsetMillis()).isCloseTo(0, within(5L));
        }
    }

    private void startAll() throws IOException {
        for (Host host : hosts) {
            host.start();
        }
        time.runFor(4_000 * MILLI);
    }

    private void mark() {
        markedLogMillis = join(leader().group.propose(Payload.EMPTY)).asLong();
        markedNanos = time.now();
    }

    /** Checks every replica's estimate, and then a command's timestamp, to 0.2%. */
    private void assertRealTimeAfter(long millis) {
        time.runFor(millis * MILLI);
        Host leader = leader();
        long real = (time.now() - markedNanos) / MILLI;
        List<Long> times = new ArrayList<>();
        hosts.stream()
                .filter(host -> host.up)
                .forEach(host -> times.add(host.group.logTimeMillis()));
        times.add(join(leader.group.propose(Payload.EMPTY)).asLong());
        for (long each : times) {
            assertThat(each - markedLogMillis).isCloseTo(real, within(20 + real / 500));
        }
    }

    private Host leader() {
        await(() -> hosts.stream().anyMatch(Host::leads));
        return hosts.stream().filter(Host::leads).findFirst().orElseThrow();
    }

    private List<Host> followers() {
        return hosts.stream().filter(host -> !host.leads()).toList();
    }

    private <T> T join(CompletableFuture<T> future) {
        await(future::isDone);
        return future.join();
    }

    private void await(BooleanSupplier condition) {
        assertThat(time.runUntil(condition, 30_000 * MILLI)).isTrue();
    }

    private final class Host {
        final String name;
        final MachineClock clock = MachineClock.exact(time);
        final SimulatedDisk disk;
        SimulatedProcess process;
        RaftGroup group;
        boolean up;

        Host(String name) {
            this.name = name;
            disk = new SimulatedDisk(time, name);
            disk.faults().setLatency(DiskLatency.FAST);
        }

        void start() throws IOException {
            process = new SimulatedProcess(time, clock, SchedulingDelays.CALM, name, processes++);
            group =
                    RaftHost.builder()
                            .cluster("test")
                            .node(name)
                            .peers("n1=simulated:1", "n2=simulated:2", "n3=simulated:3")
                            .storage(
                                    FileStorage.on(
                                                    disk.mount(),
                                                    time.random().fork("disk " + processes))
                                            .withSegmentBytes(64 << 10))
                            .transport(network.transport(NodeId.of(name), process, true))
                            .workers(process)
                            .clock(clock)
                            .seed(processes)
                            .coreThreads(1)
                            .applyThreads(1)
                            .options(options)
                            .start()
                            .open("g", new Timestamps());
            up = true;
        }

        void kill() {
            up = false;
            process.kill();
            disk.losePower();
        }

        boolean leads() {
            return up && group.status().role() == Role.LEADER;
        }
    }

    private static final class Timestamps implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.of(command.timestampMillis());
        }

        @Override
        public Payload query(Payload query) {
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
