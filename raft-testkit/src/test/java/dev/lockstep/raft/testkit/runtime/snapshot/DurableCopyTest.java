package dev.lockstep.raft.testkit.runtime.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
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
import java.io.OutputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks when a durable state is copied, by which member, and what continues meanwhile. */
class DurableCopyTest {
    private static final List<NodeId> FOUNDERS =
            List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));
    private static final RaftOptions SHORT_LOG =
            RaftOptions.defaults().with().keptLogBytes(0).build();
    private static final RaftOptions FROM_FOLLOWERS =
            SHORT_LOG.with().snapshotsFromFollowers(true).build();

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private Node leader;
    private Node healthy;
    private Node lagging;
    private Node spare;

    private class Store implements DurableStateMachine {
        List<Note> notes = List.of();
        OptionalLong reported = OptionalLong.empty();
        int bytes;
        int copySeconds;
        boolean unreadable;
        int copies;
        long count;

        @Override
        public List<Note> open() {
            return notes;
        }

        @Override
        public boolean hasExistingData() {
            return false;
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
        public void commit(List<Note> changed) {
            notes = List.copyOf(changed);
        }

        @Override
        public void sync() {}

        @Override
        public void clear() {
            count = 0;
        }

        @Override
        public OptionalLong stateBytes() {
            return reported;
        }

        @Override
        public SnapshotSource snapshot() {
            long captured = count;
            return out -> {
                copies++;
                time.sleep(Duration.ofSeconds(copySeconds).toNanos());
                if (unreadable) {
                    throw new IOException("a block is corrupt");
                }
                out.writeLong(captured);
                out.write(new byte[bytes]);
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
            in.transferTo(OutputStream.nullOutputStream());
        }
    }

    private final class Node {
        Store store = new Store();
        final SimulatedDisk disk;
        final RaftHost host;
        RaftGroup group;
        long capacity = Long.MAX_VALUE;

        Node(String name, RaftOptions options) throws IOException {
            MachineClock clock = MachineClock.exact(time);
            var process = new SimulatedProcess(time, clock, SchedulingDelays.CALM, name, 0);
            disk = new SimulatedDisk(time, name);
            host =
                    RaftHost.builder()
                            .cluster("test")
                            .node(name)
                            .peers(
                                    "n1=simulated:1",
                                    "n2=simulated:2",
                                    "n3=simulated:3",
                                    "n4=simulated:4")
                            .storage(
                                    FileStorage.on(mount(), time.random().fork(name))
                                            .withSegmentBytes(1 << 20))
                            .transport(network.transport(NodeId.of(name), process, true))
                            .options(options)
                            .workers(process)
                            .clock(clock)
                            .seed(name.hashCode())
                            .start();
        }

        void setFree(long bytes) {
            capacity = disk.usedBytes() + bytes;
            disk.setCapacity(capacity);
        }

        /** Mounts the disk so that it reports its free space. */
        private Disk mount() {
            Disk mounted = disk.mount();
            return (Disk)
                    Proxy.newProxyInstance(
                            Disk.class.getClassLoader(),
                            new Class<?>[] {Disk.class},
                            (proxy, method, arguments) -> {
                                try {
                                    return method.getName().equals("usableBytes")
                                            ? capacity - disk.usedBytes()
                                            : method.invoke(mounted, arguments);
                                } catch (InvocationTargetException e) {
                                    throw e.getCause();
                                }
                            });
        }

        boolean reportsFailedCopy() {
            return host.findings().toString().contains("could not be copied");
        }
    }

    private void start(RaftOptions options) throws IOException {
        time.allowSleep();
        List<Node> nodes = new ArrayList<>();
        for (String name : List.of("n1", "n2", "n3")) {
            Node node = new Node(name, options);
            node.group = node.host.open("g", FOUNDERS, node.store);
            nodes.add(node);
        }
        spare = new Node("n4", options);
        nodes.forEach(node -> await(node.group.awaitReady()));
        pass(1_000);
        nodes.sort(Comparator.comparing(node -> node.group.status().role() != Role.LEADER));
        leader = nodes.get(0);
        healthy = nodes.get(1);
        lagging = nodes.get(2);
    }

    private void joinSpare() {
        lagging = spare;
        spare.group = spare.host.join("g", spare.store);
    }

    /** Lets a follower miss commands and the snapshot after them. */
    private void miss(int commands, int bytes) {
        lagging.group.close();
        pass(3_000);
        for (int i = 0; i < commands; i++) {
            await(leader.group.propose(Payload.wrap(new byte[bytes])));
        }
        await(leader.group.snapshot());
        lagging.group = lagging.host.open("g", FOUNDERS, lagging.store);
    }

    private void assertCaughtUpAfter(int seconds) {
        pass(seconds * 1_000);
        assertThat(lagging.store.count).isEqualTo(leader.store.count);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {10, 30})
    void absentFollowerGetsTheSmallerOfLogAndState(int stateMib) throws IOException {
        start(RaftOptions.defaults());
        leader.store.reported = OptionalLong.of((long) stateMib << 20);
        miss(40, 512 << 10);
        assertCaughtUpAfter(15);
        assertThat(leader.store.copies).isEqualTo(stateMib < 20 ? 1 : 0);
    }

    @Test
    @Tag("slow")
    void anotherMemberCopiesIfTheLeaderCannot() throws IOException {
        start(SHORT_LOG);
        leader.store.unreadable = true;
        miss(3, 1);
        assertCaughtUpAfter(15);
        assertThat(leader.store.copies).isOne();
        assertThat(leader.reportsFailedCopy()).isTrue();
        pass(16 * 60_000);
        assertThat(leader.reportsFailedCopy()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nodeJoinsAlthoughTheLeaderCannotCopy(boolean compacted) throws IOException {
        start(SHORT_LOG);
        leader.store.unreadable = true;
        await(leader.group.propose(Payload.EMPTY));
        if (compacted) {
            await(leader.group.snapshot());
        }
        joinSpare();
        assertCaughtUpAfter(15);
    }

    @Test
    void followerCopiesForAJoiningNode() throws IOException {
        start(FROM_FOLLOWERS);
        await(leader.group.propose(Payload.EMPTY));
        await(leader.group.snapshot());
        joinSpare();
        assertCaughtUpAfter(15);
        assertThat(leader.store.copies).isZero();
    }

    @Test
    void leaderWritesNoCopyWhileAFollowerDoes() throws IOException {
        start(FROM_FOLLOWERS);
        healthy.store.copySeconds = 20;
        miss(3, 1);
        assertCaughtUpAfter(35);
        assertThat(leader.store.copies).isZero();
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void leaderCopiesIfTheFollowerFailsOrHangs(boolean hangs) throws IOException {
        start(FROM_FOLLOWERS);
        healthy.store.unreadable = true;
        healthy.store.copySeconds = hangs ? 90 : 0;
        miss(3, 1);
        assertCaughtUpAfter(hangs ? 80 : 15);
        pass(20_000);
    }

    @Test
    @Tag("slow")
    void failingCopiesBackOffAndRecover() throws IOException {
        start(SHORT_LOG);
        leader.store.unreadable = true;
        healthy.store.unreadable = true;
        miss(3, 1);
        pass(100_000);
        assertThat(List.of(leader.store.copies, healthy.store.copies)).allMatch(n -> n <= 10);
        leader.store.unreadable = false;
        assertCaughtUpAfter(30);
        assertThat(leader.reportsFailedCopy()).isFalse();
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void copyThatDoesNotFitNeverFillsTheDisk(boolean reportsSize) throws IOException {
        start(SHORT_LOG);
        for (Node node : List.of(leader, healthy)) {
            node.store.bytes = 9 << 20;
            node.store.reported = reportsSize ? OptionalLong.of(9 << 20) : OptionalLong.empty();
            node.setFree(8 << 20);
        }
        miss(3, 1);
        pass(60_000);
        assertThat(leader.disk.faults().refused()).isZero();
        assertThat(leader.store.copies).isEqualTo(reportsSize ? 0 : 1);
        assertThat(leader.reportsFailedCopy()).isTrue();
        leader.setFree(1 << 30);
        assertCaughtUpAfter(30);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void downloadLeavesTheStoreItsSpace(boolean hasCheckpoints, @TempDir Path directory)
            throws IOException {
        class WithCheckpoints extends Store implements CheckpointStateMachine {
            @Override
            public Path checkpointDirectory() {
                return directory;
            }

            @Override
            public void checkpoint(Path target) {
                throw new AssertionError("the leader sends a packed copy");
            }

            @Override
            public void restoreCheckpoint(Path source) {
                throw new AssertionError("the leader sends a packed copy");
            }
        }
        start(SHORT_LOG);
        if (hasCheckpoints) {
            lagging.store = new WithCheckpoints();
        }
        leader.store.bytes = 7 << 20;
        lagging.setFree(8 << 20);
        miss(3, 1);
        pass(10_000);
        assertThat(lagging.store.count).isZero();
        assertThat(lagging.reportsFailedCopy()).isTrue();
        lagging.setFree(1 << 30);
        assertCaughtUpAfter(10);
        assertThat(lagging.reportsFailedCopy()).isFalse();
    }

    @Test
    void snapshotsOvertakeACopyThatStillServesFollowerAndBackup() throws IOException {
        start(SHORT_LOG);
        leader.store.copySeconds = 30;
        miss(3, 1);
        var backup = leader.group.backup();
        for (int i = 0; i < 5; i++) {
            pass(3_000);
            await(leader.group.propose(Payload.EMPTY));
            await(leader.group.snapshot());
        }
        assertThat(backup).isNotDone();
        assertCaughtUpAfter(25);
        assertThat(backup).isCompleted();
        backup.join().close();
        assertThat(leader.store.copies).isOne();
    }

    private void pass(int millis) {
        time.runFor(Duration.ofMillis(millis).toNanos());
    }

    private <T> T await(CompletableFuture<T> future) {
        assertThat(time.runUntil(future::isDone, Duration.ofMinutes(1).toNanos())).isTrue();
        return future.join();
    }
}
