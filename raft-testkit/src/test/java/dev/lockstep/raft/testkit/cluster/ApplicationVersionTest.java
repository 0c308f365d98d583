package dev.lockstep.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.net.MessageCodec;
import dev.lockstep.raft.testkit.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.sim.MachineClock;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import dev.lockstep.raft.testkit.sim.SimulatedProcess;
import dev.lockstep.raft.testkit.sim.VirtualTime;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ApplicationVersionTest {
    private static final NodeId N1 = NodeId.of("n1");
    private static final NodeId N2 = NodeId.of("n2");
    private static final NodeId N3 = NodeId.of("n3");

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final Map<NodeId, SimulatedProcess> processes = new HashMap<>();

    private static final class EmptyMachine implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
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

    private RaftHost.Builder host(NodeId node) throws IOException {
        String name = node.value();
        MachineClock clock = MachineClock.exact(time);
        var process = new SimulatedProcess(time, clock, SchedulingDelays.CALM, name, 0);
        processes.put(node, process);
        return RaftHost.builder()
                .cluster("test")
                .node(name)
                .peers(Stream.of(N1, N2, N3).map(id -> new PeerAddress(id, id.value(), 1)).toList())
                .storage(
                        FileStorage.on(
                                        new SimulatedDisk(time, name).mount(),
                                        time.random().fork(name))
                                .withSegmentBytes(64 << 10))
                .transport(network.transport(node, process, true))
                .workers(process)
                .clock(clock)
                .seed(1);
    }

    private int settledVersion(RaftGroup group) {
        time.runFor(Duration.ofSeconds(15).toNanos());
        return group.lowestApplicationVersion();
    }

    @Test
    void lowestVersionCountsEveryMemberAndNoOtherHost() throws IOException {
        RaftGroup group =
                host(N1).applicationVersion(4)
                        .start()
                        .open("g", List.of(N1, N2), new EmptyMachine());
        assertThat(settledVersion(group)).as("before bootstrap").isZero();

        RaftGroup second =
                host(N2).applicationVersion(3)
                        .start()
                        .open("g", List.of(N1, N2), new EmptyMachine());
        RaftHost learner = host(N3).start();
        learner.open("g", List.of(N1, N2), new EmptyMachine());
        assertThat(settledVersion(group)).isEqualTo(3);
        assertThat(second.lowestApplicationVersion()).isEqualTo(3);

        var added = group.changeMembers(MembershipChange.builder().addLearner("n3").build());
        assertThat(settledVersion(group)).as("a learner without a version").isZero();
        assertThat(added).isCompleted();

        learner.advertise("application-version", "2.1");
        assertThat(settledVersion(group)).as("an invalid version").isZero();
        learner.advertise("application-version", "2");
        assertThat(settledVersion(group)).isEqualTo(2);

        processes.get(N3).kill();
        assertThat(settledVersion(group)).as("it may return on older code").isZero();

        var removed = group.changeMembers(MembershipChange.builder().remove("n3").build());
        assertThat(settledVersion(group)).isEqualTo(3);
        assertThat(removed).isCompleted();
    }

    @Test
    void versionMustBePositive() {
        assertThatThrownBy(() -> RaftHost.builder().applicationVersion(0))
                .hasMessage("the application version must be at least 1: 0");
    }
}
