package dev.lockstep.raft.testkit.runtime.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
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
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A host with a full disk is ready exactly if it can serve a linearizable read. */
@Tag("simulation")
class FullDiskReadinessTest {
    private static final long SECOND = 1_000_000_000;

    private final VirtualTime time = new VirtualTime(7);
    private final Map<String, SimulatedDisk> disks = new TreeMap<>();
    private final Map<String, SimulatedProcess> processes = new TreeMap<>();
    private final Map<String, RaftHost> hosts = new TreeMap<>();

    @BeforeEach
    void start() throws IOException {
        SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
        for (String node : List.of("n1", "n2", "n3")) {
            MachineClock clock = MachineClock.exact(time);
            SimulatedProcess process =
                    new SimulatedProcess(time, clock, SchedulingDelays.CALM, node, hosts.size());
            SimulatedDisk disk = new SimulatedDisk(time, node);
            RaftHost host =
                    RaftHost.builder()
                            .cluster("test")
                            .node(node)
                            .peers("n1=h:1,n2=h:2,n3=h:3")
                            .storage(
                                    FileStorage.on(disk.mount(), time.random().fork(node))
                                            .withSegmentBytes(256 << 10))
                            .transport(network.transport(NodeId.of(node), process, true))
                            .workers(process)
                            .clock(clock)
                            .seed(hosts.size())
                            .start();
            host.open(
                    "g",
                    new Sum() {
                        @Override
                        public Payload apply(Command command) {
                            return Payload.EMPTY;
                        }
                    });
            disks.put(node, disk);
            processes.put(node, process);
            hosts.put(node, host);
        }
        time.runFor(5 * SECOND);
        var unused = group("n1").transferLeadership(NodeId.of("n1"));
        time.runFor(2 * SECOND);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"n1", "n2"})
    void hostIsNotReadyWhileTheGroupCommitsWithoutIt(String node) {
        fill(node);
        write();

        assertThat(hosts.get(node).health().notReady())
                .singleElement()
                .asString()
                .contains("full disk");
        assertThat(hosts.get(node).health().isLive()).isTrue();
        assertReadyAndServing(node, false);
        assertReadyAndServing("n3", true);

        disks.get(node).setCapacity(Long.MAX_VALUE);
        time.runFor(10 * SECOND);
        assertReadyAndServing(node, true);
    }

    @Test
    void clusterWithOnlyFullDisksStaysReadyForReads() {
        fillAllUnderOneLeader();

        for (String node : hosts.keySet()) {
            assertThat(group(node).status().diskFull()).as(node).isNotNull();
            assertReadyAndServing(node, true);
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {0, 20, 40, 60, 80})
    void readsContinueWhenAllDisksFillTogether(int delayMillis) {
        time.runFor(delayMillis * SECOND / 1000);
        hosts.keySet().forEach(this::fill);
        write();

        assertReadyAndServing("n1", true);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20, 40, 60, 80})
    void readsContinueWhenAllDisksTurnReadOnlyTogether(int delayMillis) {
        time.runFor(delayMillis * SECOND / 1000);
        disks.values().forEach(disk -> disk.setReadOnly(true));
        var unused = group("n1").propose(Payload.of(1));
        time.runFor(10 * SECOND);

        assertReadyAndServing("n1", true);
    }

    @Test
    @Tag("slow")
    void fullLeaderStaysUntilAQuorumCanWrite() {
        fill("n2");
        write();
        fill("n1");
        write();
        assertReadyAndServing("n1", true);
        assertReadyAndServing("n3", true);

        disks.get("n2").setCapacity(Long.MAX_VALUE);
        time.runFor(10 * SECOND);
        var write = group("n3").propose(Payload.of(1));
        time.runFor(2 * SECOND);
        assertThat(write).isCompleted();
    }

    @Test
    void fullLeaderRefusesATransferToAFullPeer() {
        fillAllUnderOneLeader();
        var transfer = group("n1").transferLeadership(NodeId.of("n2"));
        time.runFor(5 * SECOND);

        assertThat(transfer).isCompletedExceptionally();
        assertReadyAndServing("n1", true);
    }

    @Test
    void readinessFollowsReadsAfterAnElectionAmongFullDisks() {
        fillAllUnderOneLeader();
        processes.get("n1").kill();
        time.runFor(10 * SECOND);

        assertReadyAndServing("n2", false);
        assertReadyAndServing("n3", false);
    }

    private RaftGroup group(String node) {
        return hosts.get(node).group("g");
    }

    private void fill(String node) {
        disks.get(node).setCapacity(disks.get(node).usedBytes());
    }

    /** Fills the followers first, so that the leader has no successor to hand over to. */
    private void fillAllUnderOneLeader() {
        fill("n2");
        fill("n3");
        write();
        disks.get("n1").setReadOnly(true); // counts as full, and is noticed without a proposal
        time.runFor(10 * SECOND);
    }

    /** Proposes more than the preallocated segments hold. */
    private void write() {
        for (int i = 0; i < 40; i++) {
            var unused = group("n3").propose(Payload.of("0".repeat(30_000)));
            time.runFor(SECOND / 10);
        }
        time.runFor(5 * SECOND);
    }

    private void assertReadyAndServing(String node, boolean expected) {
        assertThat(hosts.get(node).health().isReady()).as(node + " is ready").isEqualTo(expected);
        var read = group(node).awaitReady();
        time.runFor(2 * SECOND);
        assertThat(read.isDone() && !read.isCompletedExceptionally())
                .as(node + " serves reads")
                .isEqualTo(expected);
    }
}
