package dev.lockstep.raft.testkit.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import dev.lockstep.raft.testkit.machines.Counter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The group starts with n1 as its leader, and is quiescent. */
@Tag("simulation")
class EnsureLeaderTest {
    @AutoClose
    private final RaftCluster cluster =
            RaftCluster.simulated(3, 1)
                    .options(
                            RaftOptions.defaults()
                                    .with()
                                    .sleepAfter(Duration.ofSeconds(3))
                                    .build());

    private ReplicatedGroup<Counter> group;

    @BeforeEach
    void start() {
        group = cluster.open("g", Counter::new);
        group.onLeader().propose(Payload.EMPTY).join();
        ensure("n1", "n1").join();
        cluster.pass(Duration.ofSeconds(10));
    }

    private CompletableFuture<NodeId> ensure(String caller, String target) {
        return group.on(caller).ensureLeader(NodeId.of(target));
    }

    private long term() {
        return group.onLeader().status().term();
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n3", "n4"})
    void anyReplicaMovesLeadershipAndARepetitionChangesNothing(String caller) {
        cluster.add(); // no member
        long before = term();

        assertThat(ensure(caller, "n2").join().value()).isEqualTo("n2");
        assertThat(ensure(caller, "n2").join().value()).isEqualTo("n2");
        assertThat(group.leader()).isEqualTo("n2");
        assertThat(term()).isEqualTo(before + 1);
    }

    @Test
    void concurrentCallsShareOneTransfer() {
        long before = term();

        var calls = List.of(ensure("n1", "n3"), ensure("n2", "n3"), ensure("n3", "n3"));

        assertThat(calls).allMatch(call -> call.join().value().equals("n3"));
        assertThat(term()).isEqualTo(before + 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n2", "n3"})
    void callWaitsForTheSuccessorOfALostLeader(String target) {
        cluster.isolate("n1");

        assertThat(ensure("n2", target).join().value()).isEqualTo(target);
        assertThat(group.on(target).status().leader()).isEqualTo(NodeId.of(target));
    }

    @Test
    void isolatedLeaderDoesNotConfirmItself() {
        cluster.isolate("n1");

        assertThatThrownBy(ensure("n1", "n1")::join).hasCauseInstanceOf(NotDone.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n3", "n9"})
    void targetThatIsNoRunningVoterIsRefused(String target) {
        cluster.kill("n3");
        cluster.pass(Duration.ofSeconds(3));

        assertThatThrownBy(ensure("n2", target)::join)
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining(target + " is not another voter that responded");
        assertThat(group.leader()).isEqualTo("n1");
    }

    @Test
    void callEndsWhenItsReplicaCloses() {
        cluster.isolate("n2");
        var call = ensure("n2", "n3");
        cluster.pass(Duration.ofSeconds(1));
        cluster.stop("n2");

        assertThat(call).isCompletedExceptionally();
        assertThatThrownBy(call::join).hasCauseInstanceOf(NotDone.class);
    }

    @Test
    void transferLeadershipStillRefusesOnAFollowerAndForTheLeader() {
        for (String caller : List.of("n1", "n2")) {
            assertThatThrownBy(group.on(caller).transferLeadership(NodeId.of("n1"))::join)
                    .hasCauseInstanceOf(NotDone.class);
        }
    }
}
