package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.RaftSession;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A member that a host has never reached stands for one of an older version. */
class FeatureGateSimulationTest {
    private static final Payload NEW_COMMAND = PermitTable.downgrade(1, 1);

    private final CoordinationSimulation simulation = new CoordinationSimulation(1);
    private final SimulatedNode first = simulation.nodes.get(0);
    private final SimulatedNode second = simulation.nodes.get(1);
    private final SimulatedNode third = simulation.nodes.get(2);

    @AfterEach
    void close() {
        simulation.close();
    }

    @Test
    void memberThatWasSeenAtTheLevelMayBeDown() {
        simulation.pass(Duration.ofSeconds(2));
        third.kill();
        simulation.pass(Duration.ofSeconds(20));
        assertThat(failureOf(first.group.propose(NEW_COMMAND))).isNull();
    }

    @Test
    void memberThatIsDownKeepsItsLevelWhenTheOthersRestart() {
        simulation.pass(Duration.ofSeconds(2));
        simulation.nodes.forEach(SimulatedNode::kill);
        first.startIfDown();
        second.startIfDown();
        simulation.pass(Duration.ofSeconds(10));
        assertThat(failureOf(first.group.propose(NEW_COMMAND))).isNull();
    }

    @Test
    void unknownMemberBlocksNewCommandsUntilItConnects() {
        restartWithoutThird();
        simulation.pass(Duration.ofSeconds(10));
        CompletableFuture<RaftSession> opened = first.group.openSession();
        assertThat(failureOf(opened)).isNull();
        RaftSession session = opened.join();

        CompletableFuture<Payload> refused = session.propose(NEW_COMMAND);
        CompletableFuture<Payload> next = session.propose(CounterTable.add("a", 1));
        assertRefused(refused);
        assertThat(failureOf(next)).as("the session's next command").isNull();
        assertRefused(first.group.propose(NEW_COMMAND));
        assertRefused(second.group.propose(NEW_COMMAND));

        third.startIfDown();
        simulation.pass(Duration.ofSeconds(10));
        assertThat(failureOf(session.propose(NEW_COMMAND))).isNull();
    }

    @Test
    void latchDeletionDoesNotKeepItsLevelAvailable() {
        simulation.pass(Duration.ofSeconds(2));
        assertThat(failureOf(first.group.propose(LatchTable.delete("a")))).isNull();
        restartWithoutThird();
        simulation.pass(Duration.ofSeconds(10));
        assertRefused(first.group.propose(LatchTable.delete("a")));
        assertThat(failureOf(first.group.propose(LatchTable.trySet("a", 1)))).isNull();
    }

    @Test
    void restartedHostWaitsForItsLogInsteadOfRefusing() {
        simulation.pass(Duration.ofSeconds(2));
        assertThat(failureOf(first.group.propose(NEW_COMMAND))).isNull();
        simulation.nodes.forEach(SimulatedNode::kill);
        simulation.nodes.forEach(SimulatedNode::forgetCapabilities);
        first.startIfDown();
        for (int i = 0; i < 20; i++) {
            assertThat(first.group.propose(NEW_COMMAND))
                    .matches(call -> !isRefusal(failureOf(call)), "is not refused");
            simulation.pass(Duration.ofMillis(300));
        }
        second.startIfDown();
        simulation.pass(Duration.ofSeconds(10));
        assertThat(failureOf(first.group.propose(NEW_COMMAND))).isNull();
    }

    @Test
    void firstUseDuringStartupSucceeds() {
        restartWithoutThird();
        third.startIfDown();
        SimulatedClient client = simulation.client();
        long token =
                client.call(
                        () -> {
                            var lock = client.coordination().readWriteLock("a").writeLock();
                            lock.lock();
                            return lock.token();
                        });
        assertThat(token).isPositive();
    }

    private void restartWithoutThird() {
        simulation.pass(Duration.ofSeconds(2));
        simulation.nodes.forEach(SimulatedNode::kill);
        simulation.nodes.forEach(SimulatedNode::forgetCapabilities);
        first.startIfDown();
        second.startIfDown();
    }

    private void assertRefused(CompletableFuture<?> call) {
        assertThat(failureOf(call))
                .matches(FeatureGateSimulationTest::isRefusal)
                .hasMessageContaining("[n3] run an older version");
    }

    private static boolean isRefusal(Throwable failure) {
        return failure instanceof HeldBack;
    }

    private Throwable failureOf(CompletableFuture<?> call) {
        simulation.await("the call ends", call::isDone);
        return call.handle((value, cause) -> cause == null ? null : RaftException.in(cause)).join();
    }
}
