package dev.lockstep.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.testkit.machines.Sum;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Waiting for any future of a simulated cluster advances virtual time. */
class SimulatedWaitTest {
    private static final Codec<Long> LONGS = Codec.of(Payload::of, Payload::asLong);

    private final RaftCluster cluster = RaftCluster.simulated(3, 1);
    private final ReplicatedGroup<Sum> sum = cluster.open("sum", Sum::new);

    @AfterEach
    void close() {
        try (cluster) {
            assertThat(cluster.deferredFailures()).isEmpty();
        }
    }

    @Test
    void typedCallsSessionsAndDependentStages() throws Exception {
        RaftGroup group = sum.onLeader();
        var typed = group.typed(new Codecs<>(LONGS, LONGS, LONGS));
        assertThat(typed.group().equals(group)).isTrue();
        assertThat(typed.propose(2L).join()).isEqualTo(2);
        assertThat(typed.read(0L).get()).isEqualTo(2);
        var session = typed.renewingSession();
        assertThat(session.propose(3L).get(1, TimeUnit.SECONDS)).isEqualTo(5);
        assertThat(typed.read(0L).thenComposeAsync(typed::propose).copy().join()).isEqualTo(10);
        assertThat(
                        typed.propose(1L)
                                .minimalCompletionStage()
                                .thenApply(n -> -n)
                                .toCompletableFuture()
                                .join())
                .isEqualTo(-11);
        long before = group.logTimeMillis();
        cluster.pass(Duration.ofSeconds(10));
        assertThat(group.logTimeMillis() - before)
                .as("an overridden default method")
                .isBetween(9_900L, 10_100L);
    }

    @Test
    void hostCallsAndGroupsFromAHost() {
        RaftHost host = cluster.host(sum.leader());
        assertThat(host.group("sum").typed(new Codecs<>(LONGS, LONGS, LONGS)).propose(4L).join())
                .isEqualTo(4);
        assertThat(host.groups().get(0).read(Payload.EMPTY).join().asLong()).isEqualTo(4);
        assertThat(host.balanceLeaders().join()).isNotNull();
        RaftGroup own = host.open("own", List.of(host.identity().node()), new Sum());
        own.awaitReady().join();
        assertThat(own.openSession().join().propose(Payload.of(7)).join().asLong()).isEqualTo(7);
        own.close();
        own.stopped().join();
        assertThat(host.unopened()).hasSize(1);
        host.removeThoughMember("own").join();
        assertThat(host.unopened()).isEmpty();
    }

    @Test
    void killFailsTypedCalls() {
        String leader = sum.leader();
        var typed = cluster.host(leader).group("sum").typed(new Codecs<>(LONGS, LONGS, LONGS));
        CompletableFuture<Long> write = typed.propose(1L);
        CompletableFuture<Long> read = typed.read(0L);
        cluster.kill(leader);
        assertThatThrownBy(write::join).hasCauseInstanceOf(OutcomeUnknown.class);
        assertThatThrownBy(read::join).hasCauseInstanceOf(NotDone.class);
    }
}
