package dev.lockstep.raft.testkit.runtime.duty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Command;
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
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks when a leader changes the session quota of a group that already has one. */
class SessionQuotaChangeTest {
    private static final long MIB = 1 << 20;
    private static final long ALONE = 896 << 10;
    private static final long BESIDE_NEIGHBOUR = 512 << 10;

    private final VirtualTime time = new VirtualTime(1);
    private RaftGroup group;
    private RaftGroup neighbour;

    private static final class LargeResults implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.wrap(new byte[300 << 10]);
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

    @BeforeEach
    void approachTheQuota() throws IOException {
        MachineClock clock = MachineClock.exact(time);
        var process = new SimulatedProcess(time, clock, SchedulingDelays.CALM, "n1", 0);
        var network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
        RaftHost host =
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
                        .memoryBytes(4 * MIB)
                        .workers(process)
                        .clock(clock)
                        .seed(1)
                        .start();
        group = host.open("group", new LargeResults());
        neighbour = host.open("neighbour", new LargeResults());
        await(group.awaitReady());
        await(neighbour.awaitReady());
        SessionId session = await(group.openSession()).id();
        for (int sequence = 1; sequence <= 2; sequence++) {
            await(group.proposeOnce(new SessionCommand(session, sequence, 1, Payload.EMPTY)));
        }
        assertThat(quotaAfter(100)).isEqualTo(ALONE);
    }

    @Test
    void quotaFallsAtOnceAndRisesAfterTenSeconds() {
        RaftSession session = fillNeighbour();
        assertThat(quotaAfter(200)).isEqualTo(BESIDE_NEIGHBOUR);
        session.close();
        assertThat(quotaAfter(9000)).isEqualTo(BESIDE_NEIGHBOUR);
        assertThat(quotaAfter(2000)).isEqualTo(ALONE);
    }

    @Test
    void interruptedDelayBeginsAgain() {
        for (int round = 0; round < 3; round++) {
            RaftSession session = fillNeighbour();
            assertThat(quotaAfter(200)).isEqualTo(BESIDE_NEIGHBOUR);
            session.close();
            assertThat(quotaAfter(9000)).isEqualTo(BESIDE_NEIGHBOUR);
        }
    }

    @Test
    void quotaThatIsRightIsNotProposedAgain() {
        long before = group.status().lastIndex();
        quotaAfter(3000);
        assertThat(group.status().lastIndex()).isEqualTo(before + 30);
    }

    /** Makes the neighbour retain one result, until the session is closed. */
    private RaftSession fillNeighbour() {
        RaftSession session = await(neighbour.openSession());
        await(neighbour.proposeOnce(new SessionCommand(session.id(), 1, 1, Payload.EMPTY)));
        return session;
    }

    /** Proposes a command every 100 ms, because the leader checks only when it applies entries. */
    private long quotaAfter(int millis) {
        for (int passed = 0; passed < millis; passed += 100) {
            time.runFor(Duration.ofMillis(50).toNanos());
            await(group.propose(Payload.EMPTY));
            time.runFor(Duration.ofMillis(50).toNanos());
        }
        return group.sessionQuota().quotaBytes();
    }

    private <T> T await(CompletableFuture<T> future) {
        assertThat(time.runUntil(future::isDone, Duration.ofMinutes(1).toNanos())).isTrue();
        return future.join();
    }
}
