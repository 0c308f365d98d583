package dev.lockstep.raft.testkit.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ResourceUse;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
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
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks that few groups of a host hold a copy of their state at once, and that all get a turn. */
class SnapshotTurnsTest {
    private static final int GROUPS = 30;
    private static final Duration FOREVER = Duration.ofHours(1);

    private final VirtualTime time = new VirtualTime(1);
    private final List<Machine> machines = new ArrayList<>();
    private final List<RaftGroup> groups = new ArrayList<>();
    private RaftHost host;
    private boolean hashes;
    private int copies;
    private int mostCopies;

    private final class Machine implements StateMachine, StateHasher {
        Duration writeTime = Duration.ofMillis(100);
        boolean applyFailsSlowly;
        boolean fails;
        int finished;

        private void copy() {
            if (fails) {
                throw new IllegalStateException("a value cannot be serialized");
            }
            mostCopies = Math.max(mostCopies, ++copies);
        }

        private void release() {
            copies--;
            finished++;
        }

        @Override
        public Payload apply(Command command) {
            if (applyFailsSlowly) {
                time.sleep(Duration.ofMillis(500).toNanos());
                throw new IllegalStateException("a bug in the state machine");
            }
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            copy();
            return new SnapshotSource() {
                @Override
                public void writeTo(DataOutputStream out) {
                    time.sleep(writeTime.toNanos());
                }

                @Override
                public void close() {
                    release();
                }
            };
        }

        @Override
        public void restore(DataInputStream in) {}

        @Override
        public @Nullable StateHasher stateHasher() {
            return hashes ? this : null;
        }

        @Override
        public long scheme() {
            return 1;
        }

        @Override
        public LongSupplier capture() {
            copy();
            return () -> {
                time.sleep(writeTime.toNanos());
                release();
                return 1;
            };
        }
    }

    private void start(int snapshotEntries) throws IOException {
        time.allowSleep();
        MachineClock clock = MachineClock.exact(time);
        var process = new SimulatedProcess(time, clock, SchedulingDelays.CALM, "n1", 0);
        var network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
        host =
                RaftHost.builder()
                        .cluster("test")
                        .node("n1")
                        .peers("n1=simulated:1")
                        .storage(
                                FileStorage.on(
                                                new SimulatedDisk(time, "n1").mount(),
                                                time.random().fork("storage"))
                                        .withSegmentBytes(1 << 20))
                        .transport(network.transport(NodeId.of("n1"), process, true))
                        .options(
                                RaftOptions.defaults()
                                        .with()
                                        .snapshotEntries(snapshotEntries)
                                        .build())
                        .workers(process)
                        .clock(clock)
                        .seed(1)
                        .start();
        for (int i = 0; i < GROUPS; i++) {
            machines.add(new Machine());
            groups.add(host.open("g" + i, machines.get(i)));
        }
        groups.forEach(group -> await(group.awaitReady()));
    }

    private void writeToAll(int rounds, int pauseMillis) {
        for (int i = 0; i < rounds; i++) {
            groups.stream().map(g -> g.propose(Payload.EMPTY)).toList().forEach(this::await);
            pass(pauseMillis);
        }
    }

    private void pass(int millis) {
        time.runFor(Duration.ofMillis(millis).toNanos());
    }

    private <T> T await(CompletableFuture<T> future) {
        assertThat(time.runUntil(future::isDone, Duration.ofMinutes(1).toNanos())).isTrue();
        return future.join();
    }

    private ResourceUse resource(String name) {
        return host.resources().stream().filter(r -> r.name().equals(name)).findAny().orElseThrow();
    }

    @Test
    void groupsThatAreAlwaysDueTakeEqualTurns() throws IOException {
        start(5);
        writeToAll(100, 50);
        assertThat(mostCopies).isEqualTo(3);
        assertThat(machines).allSatisfy(each -> assertThat(each.finished).isBetween(2, 4));
    }

    @Test
    void stuckSnapshotStopsNoOtherAndIsReported() throws IOException {
        start(5);
        machines.get(0).writeTime = FOREVER;
        writeToAll(5, 0);
        pass(5000);
        assertThat(machines.subList(1, GROUPS)).allMatch(each -> each.finished == 1);
        assertThat(resource("snapshots").owners())
                .containsExactly(new ResourceUse.Owner("group g0", 1));
        for (RaftGroup group : groups.subList(1, 3)) {
            await(group.propose(Payload.EMPTY));
            await(group.snapshot());
            await(group.backup()).close();
        }
    }

    @Test
    void moreStuckSnapshotsThanWritersOnlyDelayTheOthers() throws IOException {
        start(5);
        machines.subList(0, 4).forEach(each -> each.writeTime = FOREVER);
        writeToAll(5, 0);
        pass(120_000);
        assertThat(machines.subList(4, GROUPS)).allMatch(each -> each.finished == 1);
        assertThat(resource("snapshots").owners()).hasSize(4);
        assertThat(mostCopies).isLessThanOrEqualTo(4 + 3);
    }

    @Test
    void twoStuckSnapshotsDoNotBlockTheOnlyOtherOne() throws IOException {
        start(0);
        for (int i = 0; i < 3; i++) {
            machines.get(i).writeTime = i < 2 ? FOREVER : Duration.ZERO;
            await(groups.get(i).propose(Payload.EMPTY));
            CompletableFuture<?> unused = groups.get(i).snapshot();
            pass(100);
        }
        pass(15_000);
        assertThat(machines.get(2).finished).isOne();
    }

    @Test
    void snapshotsThatWaitBehindTheirOwnStuckHashesDoNotBlockOthers() throws IOException {
        hashes = true;
        start(0);
        machines.forEach(each -> each.writeTime = Duration.ZERO);
        pass(10_000);
        for (int i = 0; i < 3; i++) {
            machines.get(i).writeTime = FOREVER;
            await(groups.get(i).propose(Payload.EMPTY));
        }
        pass(60_000);
        assertThat(copies).isEqualTo(3);
        for (RaftGroup group : groups.subList(0, 3)) {
            CompletableFuture<?> unused = group.snapshot();
        }
        pass(15_000);
        await(groups.get(3).propose(Payload.EMPTY));
        await(groups.get(3).snapshot());
    }

    @Test
    void requestedSnapshotOvertakesTheAutomaticOnes() throws IOException {
        start(5);
        writeToAll(5, 0);
        await(groups.get(GROUPS - 1).snapshot());
        assertThat(machines.stream().filter(each -> each.finished > 0)).hasSizeLessThan(8);
    }

    @Test
    void groupsThatFailOrCloseGiveUpTheirTurns() throws IOException {
        start(5);
        machines.subList(0, 10).forEach(each -> each.fails = true);
        writeToAll(5, 0);
        groups.subList(10, 25).forEach(RaftGroup::close);
        pass(900);
        assertThat(machines.subList(25, GROUPS)).allMatch(each -> each.finished == 1);
        assertThat(resource("snapshots").used()).isZero();
    }

    @Test
    void groupThatHaltsBeforeItsCaptureGivesUpItsTurn() throws IOException {
        start(0);
        machines.get(0).applyFailsSlowly = true;
        CompletableFuture<?> unusedWrite = groups.get(0).propose(Payload.EMPTY);
        pass(100);
        CompletableFuture<?> unusedSnapshot = groups.get(0).snapshot();
        pass(10);
        assertThat(resource("snapshots").used()).isOne();
        pass(600);
        assertThat(machines.get(0).finished).isZero();
        assertThat(resource("snapshots").used()).isZero();
    }

    @Test
    void capturesForHashesDoNotPileUpAndIdleGroupsAreAllHashed() throws IOException {
        hashes = true;
        start(0);
        writeToAll(1, 10_000);
        assertThat(mostCopies).isEqualTo(8);
        assertThat(machines).allMatch(each -> each.finished > 0);
    }

    @Test
    void busyGroupsThatMissAHashGetALaterOne() throws IOException {
        hashes = true;
        start(0);
        machines.forEach(each -> each.writeTime = Duration.ofMillis(1));
        writeToAll(400, 10);
        assertThat(mostCopies).isLessThanOrEqualTo(8);
        assertThat(machines).allMatch(each -> each.finished > 0);
    }

    @Test
    void sessionsAreReportedByGroup() throws IOException {
        start(0);
        await(groups.get(3).openSession());
        pass(10);
        assertThat(resource("sessions").owners())
                .containsExactly(new ResourceUse.Owner("group g3", resource("sessions").used()));
    }
}
