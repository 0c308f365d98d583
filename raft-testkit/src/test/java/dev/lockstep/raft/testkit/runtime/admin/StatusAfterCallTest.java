package dev.lockstep.raft.testkit.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Workers;
import dev.lockstep.raft.testkit.runtime.SimulatedHosts;
import java.io.DataInputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The status shows the result of an administrative call when its future completes. The completion
 * loop runs each task at once here, like a thread that overtakes the core loop in the middle of a
 * turn.
 */
class StatusAfterCallTest {
    private final SimulatedHosts hosts = new SimulatedHosts();

    private record Completed<T>(T result, GroupStatus status) {}

    @BeforeEach
    void startAll() {
        SimulatedHosts.NODES.forEach(this::start);
        hosts.lead("n1");
        hosts.await(hosts.on("n1").propose(Payload.EMPTY));
        hosts.pass(1_000);
    }

    private void start(String node) {
        hosts.start(
                node,
                new Stateless(),
                host -> host.workers(new EagerCompletion(hosts.process(node))));
    }

    private <T> Completed<T> await(RaftGroup group, CompletableFuture<T> call) {
        return hosts.await(call.thenApply(result -> new Completed<>(result, group.status())));
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void statusShowsTheSnapshot(String node) {
        RaftGroup group = hosts.on(node);

        Completed<Long> done = await(group, group.snapshot());

        assertThat(done.status().snapshot()).isPositive().isEqualTo(done.result());
    }

    @Test
    void leaderShowsEachChangeAsCommitted() {
        RaftGroup group = hosts.on("n1");
        for (MembershipChange change :
                List.of(
                        MembershipChange.builder().demote("n3").build(),
                        MembershipChange.builder().promote("n3").build(),
                        MembershipChange.builder().remove("n1").build())) {
            assertShown(await(group, group.changeMembers(change)));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n3"})
    void statusShowsTheAwaitedVoter(String node) {
        hosts.await(hosts.on("n1").changeMembers(MembershipChange.builder().demote("n3").build()));
        hosts.pass(1_000);
        RaftGroup group = hosts.on(node);
        var unused = hosts.on("n1").changeMembers(MembershipChange.builder().promote("n3").build());

        assertShown(await(group, group.awaitVoter(NodeId.of("n3"))));
    }

    private static void assertShown(Completed<Configuration> done) {
        assertThat(done.status().configuration()).isEqualTo(done.result());
        assertThat(done.status().commit()).isGreaterThanOrEqualTo(done.result().index());
    }

    @Test
    void statusShowsTheSuccessor() {
        RaftGroup group = hosts.on("n1");

        Completed<NodeId> done = await(group, group.transferLeadership(NodeId.of("n2")));

        assertThat(done.status().leader()).isEqualTo(NodeId.of("n2"));
        assertThat(done.status().role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void statusShowsTheSuccessorOfADrainedHost() {
        GroupStatus status = await(hosts.on("n1"), hosts.host("n1").drain()).status();

        assertThat(status.leader()).isIn(NodeId.of("n2"), NodeId.of("n3"));
    }

    @Test
    void restartedReplicaShowsItsLeaderAndThenItsProgress() {
        start("n2");
        RaftGroup group = hosts.on("n2");

        Completed<NodeId> led = await(group, group.awaitLeader());
        Completed<Long> ready = await(group, group.awaitReady());

        assertThat(led.status().leader()).isEqualTo(led.result());
        assertThat(led.status().configuration()).isNotNull();
        assertThat(ready.status().applied()).isGreaterThanOrEqualTo(ready.result());
    }

    @Test
    void statusShowsAnEmptyReplicaAfterAReset() {
        var reset = hosts.host("n2").reset("g", () -> CompletableFuture.completedFuture(null));

        assertThat(await(hosts.on("n2"), reset).status().lastIndex()).isZero();
    }

    private record EagerCompletion(Workers process) implements Workers {
        @Override
        public EventLoop loop(String name) {
            return name.equals("end") ? new EagerLoop(process.loop(name)) : process.loop(name);
        }

        @Override
        public boolean canStall() {
            return false;
        }

        @Override
        public boolean await(CompletableFuture<?> future, Duration timeout) {
            return process.await(future, timeout);
        }
    }

    private record EagerLoop(EventLoop loop) implements EventLoop {
        @Override
        public void execute(Runnable task) {
            task.run();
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

    private static final class Stateless implements StateMachine {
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
}
