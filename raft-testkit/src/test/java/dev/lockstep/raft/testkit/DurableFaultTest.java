package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.disk.Disk;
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
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Restarts halted replicas in virtual time, while the peers that know better are down. */
class DurableFaultTest {
    private static final long SECOND = 1_000_000_000L;
    private static final String SUM = "sum";
    private static final String OTHER = "other";

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final List<Node> nodes = List.of(new Node("n1"), new Node("n2"), new Node("n3"));
    private int processes;
    private Node leader;
    private Node victim;
    private Node third;

    private static final class Sum implements StateMachine {
        long sum;

        @Override
        public Payload apply(Command command) {
            return Payload.of(++sum);
        }

        @Override
        public Payload query(Payload question) {
            return Payload.of(sum);
        }

        @Override
        public OptionalLong stateHash() {
            return OptionalLong.of(sum);
        }

        @Override
        public SnapshotSource snapshot() {
            long frozen = sum;
            return out -> out.writeLong(frozen);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sum = in.readLong();
        }
    }

    private final class Node implements RaftListener {
        final String name;
        final SimulatedDisk disk;
        final MachineClock clock = MachineClock.exact(time);
        final List<Fault> reported = new ArrayList<>();
        final Map<String, Sum> machines = new TreeMap<>();
        SimulatedProcess process;
        RaftHost host;

        Node(String name) {
            this.name = name;
            disk = new SimulatedDisk(time, name);
            disk.faults().setLatency(DiskLatency.FAST);
        }

        @Override
        public void halted(GroupId group, Fault fault) {
            reported.add(fault);
        }

        void start(String... groups) {
            process = new SimulatedProcess(time, clock, SchedulingDelays.CALM, name, processes++);
            FileStorage storage = FileStorage.on(disk.mount(), time.random().fork("s" + processes));
            RaftHost.Builder builder =
                    RaftHost.builder()
                            .cluster("test")
                            .node(name)
                            .peers("n1=h:1", "n2=h:2", "n3=h:3")
                            .storage(storage.withSegmentBytes(64 << 10))
                            .transport(network.transport(NodeId.of(name), process, true))
                            .workers(process)
                            .clock(clock)
                            .seed(processes)
                            .coreThreads(2)
                            .applyThreads(1)
                            .options(RaftOptions.defaults().with().compareStateEvery(5).build())
                            .listener(this);
            process.run(
                    () -> {
                        try {
                            host = builder.start();
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    });
            List.of(groups).forEach(this::open);
        }

        void open(String group) {
            machines.put(group, new Sum());
            process.run(() -> host.open(group, machines.get(group)));
        }

        void close(String name) {
            RaftGroup group = host.group(name);
            process.run(group::close);
            call(group::stopped);
        }

        void losePower() {
            process.kill();
            disk.losePower();
        }

        <T> T call(Supplier<CompletableFuture<T>> call) {
            List<CompletableFuture<T>> future = new ArrayList<>();
            process.run(() -> future.add(call.get()));
            await(future.get(0)::isDone);
            return future.get(0).join();
        }

        long add(String group) {
            return call(() -> host.group(group).propose(Payload.of(1))).asLong();
        }

        Fault awaitHalt(String group, Fault.Code code) {
            await(() -> host.group(group).status().role() == Role.HALTED);
            Fault fault = host.group(group).status().fault();
            assertThat(fault.code()).isEqualTo(code);
            return fault;
        }
    }

    private void await(BooleanSupplier condition) {
        assertThat(time.runUntil(condition, time.now() + 30 * SECOND)).isTrue();
    }

    @BeforeEach
    void startAll() {
        nodes.forEach(node -> node.start(SUM, OTHER));
        time.runFor(5 * SECOND);
        nodes.get(0).add(SUM);
        nodes.get(0).add(OTHER);
        time.runFor(SECOND);
        List<Node> rest = new ArrayList<>(nodes);
        leader =
                nodes.stream()
                        .filter(node -> node.host.group(SUM).status().role() == Role.LEADER)
                        .findFirst()
                        .orElseThrow();
        rest.remove(leader);
        victim = rest.get(0);
        third = rest.get(1);
    }

    /** Replaces the victim's disk with a copy that lacks a write that it acknowledged. */
    private void revertVictim() throws IOException {
        time.runFor(2 * SECOND); // for the comparisons by time
        victim.losePower();
        Map<String, ByteBuffer> copy = new TreeMap<>();
        Disk disk = victim.disk.mount();
        for (String name : disk.list()) {
            try (Disk.File file = disk.open(name)) {
                ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
                copy.put(name, bytes.limit(file.read(bytes, 0)).position(0));
            }
        }
        victim.start(SUM, OTHER);
        leader.add(SUM);
        time.runFor(SECOND);
        victim.losePower();
        victim.disk.wipe();
        disk = victim.disk.mount();
        for (Map.Entry<String, ByteBuffer> each : copy.entrySet()) {
            try (Disk.File file = disk.create(each.getKey())) {
                file.write(each.getValue(), 0);
                file.sync();
            }
        }
        disk.syncDirectory();
    }

    private void divergeVictim() {
        victim.machines.get(SUM).sum++;
        for (int i = 0; i < 10; i++) {
            leader.add(SUM);
        }
    }

    private void restartVictimAlone() {
        nodes.forEach(Node::losePower);
        victim.start(SUM, OTHER);
    }

    @Test
    void revertedDirectoryStaysHaltedWithTheGroupsThatWereNotOpen() throws IOException {
        revertVictim();
        victim.start(SUM);
        await(() -> !victim.reported.isEmpty());
        restartVictimAlone();
        victim.awaitHalt(SUM, Fault.Code.LOG_REVERTED);
        victim.awaitHalt(OTHER, Fault.Code.LOG_REVERTED);
    }

    @Test
    void revertedDirectoryHaltsTheRunningGroups() throws IOException {
        revertVictim();
        victim.start(OTHER);
        time.runFor(SECOND / 10);
        assertThat(victim.reported).isEmpty();
        victim.open(SUM);
        victim.awaitHalt(OTHER, Fault.Code.LOG_REVERTED);
    }

    @Test
    void removalClearsTheFaultOfThatGroupOnly() throws IOException {
        revertVictim();
        victim.start(SUM, OTHER);
        victim.awaitHalt(SUM, Fault.Code.LOG_REVERTED);
        victim.close(SUM);
        victim.call(() -> victim.host.removeThoughMember(SUM));
        victim.open(SUM);
        time.runFor(3 * SECOND);
        MembershipChange replace = MembershipChange.builder().replace(victim.name).build();
        leader.call(() -> leader.host.group(SUM).changeMembers(replace));
        time.runFor(3 * SECOND);
        victim.losePower();
        third.losePower();
        victim.start(SUM, OTHER);
        time.runFor(5 * SECOND);
        assertThat(victim.add(SUM)).isEqualTo(3);
        victim.awaitHalt(OTHER, Fault.Code.LOG_REVERTED);
    }

    @Test
    void divergedReplicaStaysHaltedAndSparesOtherGroups() {
        divergeVictim();
        victim.awaitHalt(SUM, Fault.Code.STATE_DIVERGED);
        restartVictimAlone();
        third.start(SUM, OTHER);
        time.runFor(5 * SECOND);
        victim.awaitHalt(SUM, Fault.Code.STATE_DIVERGED);
        assertThat(victim.add(OTHER)).isEqualTo(2);
    }

    @Test
    void faultIsNotReportedBeforeItIsRecorded() throws IOException {
        revertVictim();
        leader.process.pause();
        victim.start(SUM);
        time.runFor(SECOND / 10);
        victim.disk.faults().hang(5 * SECOND);
        victim.open("new"); // blocks the log loop
        time.runFor(SECOND / 100);
        leader.process.resume();
        time.runFor(SECOND);
        List<CompletableFuture<?>> calls = new ArrayList<>();
        RaftGroup group = victim.host.group(SUM);
        victim.process.run(() -> calls.add(group.propose(Payload.of(1))));
        victim.process.run(() -> calls.add(group.transferLeadership(null)));
        time.runFor(SECOND / 10);
        assertThat(calls).noneMatch(CompletableFuture::isDone);
        assertThat(group.status().fault()).isNull();
        assertThat(victim.reported).isEmpty();
        victim.awaitHalt(SUM, Fault.Code.LOG_REVERTED);
    }

    @Test
    void faultIsRecordedOnAFullDisk() throws IOException {
        revertVictim();
        victim.start();
        victim.disk.setCapacity(0);
        victim.open(SUM);
        await(() -> !victim.reported.isEmpty());
        victim.disk.setCapacity(Long.MAX_VALUE);
        restartVictimAlone();
        assertThat(victim.awaitHalt(SUM, Fault.Code.LOG_REVERTED).message())
                .contains("fault-all-LOG_REVERTED", "cannot be trusted");
    }

    @Test
    void unrecordedFaultIsMarkedAsSuchAndRecordedLater() throws IOException {
        revertVictim();
        victim.start();
        victim.disk.setReadOnly(true);
        victim.open(SUM);
        assertThat(victim.awaitHalt(SUM, Fault.Code.LOG_REVERTED).message())
                .contains("COULD NOT BE RECORDED");
        leader.losePower();
        victim.close(SUM);
        victim.open(SUM);
        victim.awaitHalt(SUM, Fault.Code.LOG_REVERTED);
        victim.disk.setReadOnly(false);
        time.runFor(5 * SECOND);
        restartVictimAlone();
        victim.awaitHalt(SUM, Fault.Code.LOG_REVERTED);
    }
}
