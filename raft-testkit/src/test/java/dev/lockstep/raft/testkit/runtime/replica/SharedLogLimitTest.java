package dev.lockstep.raft.testkit.runtime.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.HostStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ResourceUse;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.disk.Disk;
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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a group that cannot compact stops at its share of the log, and stops no other. */
@Tag("simulation")
class SharedLogLimitTest {
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final int LOG_BYTES = 24 * SEGMENT_BYTES;
    private static final List<NodeId> NODES =
            List.of(NodeId.of("n0"), NodeId.of("n1"), NodeId.of("n2"));

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final SimulatedDisk[] disks = new SimulatedDisk[3];
    private final Disk[] mounted = new Disk[3];
    private final SimulatedProcess[] processes = new SimulatedProcess[3];
    private final RaftHost[] hosts = new RaftHost[3];

    /** The hosts on which the snapshots of the busy groups fail. */
    private final Set<Integer> broken = new HashSet<>();

    private int logBytes = LOG_BYTES;
    private int boots;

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
            if (broken.contains(host)) {
                throw new IllegalStateException("a value cannot be serialized");
            }
            long copy = count;
            return out -> out.writeLong(copy);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    @BeforeEach
    void startHosts() throws IOException {
        for (int i = 0; i < 3; i++) {
            disks[i] = new SimulatedDisk(time, "n" + i);
            start(i);
        }
        lead("busy", 0);
        lead("busy-2", 0);
        lead("quiet", 2);
    }

    private void start(int i) throws IOException {
        MachineClock clock = MachineClock.exact(time);
        processes[i] = new SimulatedProcess(time, clock, SchedulingDelays.CALM, "n" + i, boots++);
        mounted[i] = disks[i].mount();
        hosts[i] =
                RaftHost.builder()
                        .cluster("test")
                        .node("n" + i)
                        .peers(NODES.stream().map(n -> new PeerAddress(n, n.value(), 1)).toList())
                        .storage(
                                FileStorage.on(mounted[i], time.random().fork("b" + boots))
                                        .withSegmentBytes(SEGMENT_BYTES)
                                        .withLogBytes(logBytes))
                        .transport(network.transport(NODES.get(i), processes[i], true))
                        .workers(processes[i])
                        .clock(clock)
                        .seed(1)
                        .start();
        hosts[i].open("busy", new Counter(i));
        hosts[i].open("busy-2", new Counter(i));
        hosts[i].open("quiet", new Counter(-1));
    }

    private void lead(String group, int i) {
        await(hosts[i].group(group).awaitReady());
        for (RaftHost host : hosts) {
            if (host != hosts[i] && host.group(group).status().role() == Role.LEADER) {
                await(host.group(group).transferLeadership(NODES.get(i)));
            }
        }
        pass(500);
    }

    private void pass(int millis) {
        time.runFor(Duration.ofMillis(millis).toNanos());
    }

    private <T> T await(CompletableFuture<T> future) {
        assertThat(time.runUntil(future::isDone, Duration.ofMinutes(1).toNanos())).isTrue();
        return future.join();
    }

    /** Writes twice the log's size in bursts, and returns how many writes were acknowledged. */
    private long flood(String name, int bytes, int burst) {
        RaftGroup group = hosts[0].group(name);
        long done = 0;
        for (long sent = 0; sent < 2 * LOG_BYTES; sent += (long) burst * bytes) {
            List<CompletableFuture<Throwable>> calls = new ArrayList<>();
            for (int i = 0; i < burst; i++) {
                calls.add(group.propose(Payload.wrap(new byte[bytes])).handle((r, e) -> e));
            }
            done += calls.stream().filter(call -> await(call) == null).count();
            pass(20);
        }
        return done;
    }

    /** These writes use the rest of the log several times over. */
    private void assertQuietGroupIsServed() {
        for (int i = 0; i < 150; i++) {
            await(hosts[2].group("quiet").propose(Payload.wrap(new byte[4 << 10])));
            pass(50);
            for (SimulatedDisk disk : disks) {
                assertThat(disk.usedBytes()).isLessThan(LOG_BYTES + 2 * SEGMENT_BYTES);
            }
        }
    }

    private long count(int host, String group) {
        return await(hosts[host].group(group).read(Payload.EMPTY)).asLong();
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {1, 40})
    void followerThatCannotCompactStopsAtItsShareAndCatchesUpLater(int burst) {
        broken.add(2);
        long done = flood("busy", 8 << 10, burst);
        assertThat(done * (8 << 10)).isGreaterThan(LOG_BYTES);
        ResourceUse use =
                hosts[2].resources().stream()
                        .filter(each -> each.name().equals("log-disk"))
                        .findAny()
                        .orElseThrow();
        assertThat(use.limit()).isEqualTo(LOG_BYTES - 2 * SEGMENT_BYTES);
        assertThat(use.owners().get(0).name()).isEqualTo("group busy");
        // A snapshot from the leader may have just emptied its log.
        assertThat(use.owners().get(0).used()).isBetween(1L, use.used());
        assertQuietGroupIsServed();

        broken.clear();
        pass(40_000);
        assertThat(count(2, "busy")).isEqualTo(done);
    }

    @Test
    @Tag("slow")
    void leaderThatCannotCompactRefusesOnlyItsOwnGroupUntilASnapshotSucceeds() {
        lead("quiet", 0);
        broken.addAll(List.of(0, 2)); // no quorum could write without the leader
        long done = flood("busy", 8 << 10, 1);
        RaftGroup busy = hosts[0].group("busy");
        Throwable refusal = await(busy.propose(Payload.EMPTY).handle((r, e) -> e));
        assertThat(refusal)
                .isInstanceOf(Overloaded.class)
                .hasMessageStartingWith("the group has used its share")
                .hasMessageContaining("lockstep resources");
        assertOnlyBusyIsAtTheLimit(0);
        assertThat(hosts[1].status().disk()).isEqualTo(HostStatus.Disk.WRITABLE);
        assertQuietGroupIsServed();

        broken.clear();
        for (int i = 0; i < 20; i++) {
            done += await(busy.propose(Payload.EMPTY).handle((r, e) -> e == null ? 1 : 0));
            pass(1000);
        }
        assertThat(await(busy.propose(Payload.EMPTY)).asLong()).isEqualTo(done + 1);
        assertThat(hosts[0].status().disk()).isEqualTo(HostStatus.Disk.WRITABLE);
    }

    @Test
    void followersThatStopAGroupAtTheirShareReportIt() {
        broken.addAll(List.of(1, 2));
        RaftGroup busy = hosts[0].group("busy");
        Throwable failure = null;
        for (int i = 0; i < 400 && failure == null; i++, pass(20)) {
            failure = await(busy.propose(Payload.wrap(new byte[8 << 10])).handle((r, e) -> e));
        }
        assertThat(failure).isInstanceOf(OutcomeUnknown.class);
        assertOnlyBusyIsAtTheLimit(1);
        assertOnlyBusyIsAtTheLimit(2);
    }

    private void assertOnlyBusyIsAtTheLimit(int host) {
        assertThat(hosts[host].status().groupsAtLogLimit()).containsExactly("busy");
        assertThat(hosts[host].status().disk()).isEqualTo(HostStatus.Disk.AT_BOUND);
        assertThat(hosts[host].health().notReady()).isEmpty();
    }

    @Test
    @Tag("slow")
    void twoStuckGroupsLeaveSpaceForAThirdAlsoAfterARestart() throws IOException {
        broken.add(2);
        flood("busy", 4 << 10, 4);
        flood("busy-2", 4 << 10, 4);
        processes[2].kill();
        disks[2].losePower();
        start(2);
        pass(5000);
        lead("quiet", 2);
        for (int i = 0; i < 100; i++) {
            await(hosts[2].group("quiet").propose(Payload.of(i)));
            pass(500);
        }
        assertThat(count(2, "quiet")).isEqualTo(100);
        assertThat(disks[2].usedBytes()).isLessThan(LOG_BYTES + 2 * SEGMENT_BYTES);
    }

    @Test
    void healthyGroupCommitsWithAFollowerWhoseLogAnotherGroupHasOverfilled() throws IOException {
        lead("quiet", 0);
        broken.add(2);
        for (int i = 0; i < 100; i++) {
            await(hosts[0].group("busy").propose(Payload.wrap(new byte[8 << 10])));
        }
        pass(500);
        processes[2].kill();
        logBytes = 8 * SEGMENT_BYTES;
        disks[2].losePower();
        start(2);
        pass(5000);
        processes[1].kill();
        for (int i = 1; i <= 5; i++) {
            assertThat(await(hosts[0].group("quiet").propose(Payload.EMPTY)).asLong()).isEqualTo(i);
        }
    }

    @Test
    void groupThatIsStuckOnEveryHostStillElectsALeaderThatServesReads() {
        broken.addAll(List.of(0, 1, 2));
        long done = flood("busy", 8 << 10, 8);
        processes[0].kill();
        pass(10_000);
        assertThat(count(1, "busy")).isGreaterThanOrEqualTo(done);
    }

    @Test
    @Tag("slow")
    void idleGroupThatNeverCompactsOnAFollowerPinsNoOldSegment() throws IOException {
        broken.add(2);
        for (int i = 0; i < 60; i++) {
            await(hosts[0].group("busy").propose(Payload.wrap(new byte[8 << 10])));
        }
        List<String> old = segmentsOf(2);
        for (int i = 0; i < 400; i++) {
            await(hosts[2].group("quiet").propose(Payload.wrap(new byte[8 << 10])));
            pass(50);
        }
        assertThat(segmentsOf(2)).doesNotContainAnyElementsOf(old);
        processes[2].kill();
        disks[2].losePower();
        start(2);
        pass(5000);
        assertThat(count(2, "busy")).isEqualTo(60);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {2 << 10, 30 << 10})
    void healthyGroupKeepsWritingToTheSmallestLog(int bytes) throws IOException {
        logBytes = 4 * SEGMENT_BYTES;
        for (int i = 0; i < 3; i++) {
            processes[i].kill();
            disks[i].losePower();
            start(i);
        }
        RaftGroup group = hosts[0].group("busy");
        await(group.awaitReady());
        int wanted = 4 * logBytes / bytes;
        int done = 0;
        for (int i = 0; i < 2 * wanted && done < wanted; i++, pass(50)) {
            Payload command = Payload.wrap(new byte[bytes]);
            done += await(group.propose(command).handle((r, e) -> e == null ? 1 : 0));
        }
        assertThat(done).isEqualTo(wanted);
    }

    /** Entries that leave a quarter of each segment unused must not look like dead space. */
    @Test
    void cleaningEndsWhenItCannotFreeAnything() {
        broken.add(2);
        flood("busy", 15 << 10, 1);
        assertQuietGroupIsServed();
        pass(5000);
        List<String> files = segmentsOf(2);
        pass(5000);
        assertThat(segmentsOf(2)).isEqualTo(files);
    }

    private List<String> segmentsOf(int host) {
        try {
            return mounted[host].list().stream().filter(n -> n.startsWith("wal")).toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
