package dev.lockstep.raft.testkit.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import dev.lockstep.raft.testkit.machines.Sum;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Checks, among other things, that an abandoned write is not sent. */
class AbandonedProposalTest {
    private static final Codec<Long> NUMBERS = Codec.of(Payload::of, Payload::asLong);

    @Test
    void proposalsThatWaitForALeaderAreNotSentOnceAbandoned() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            ReplicatedGroup<Sum> group = cluster.open("g", Sum::new);
            String node = group.leader().equals("n1") ? "n2" : "n1";
            RaftGroup replica = group.on(node);
            RaftSession session = cluster.join(replica.openSession());
            var typed = replica.typed(new Codecs<>(NUMBERS, NUMBERS, NUMBERS));
            cluster.isolate(node);
            CompletableFuture<Payload> lost = session.propose(Payload.of(100L));
            cluster.waitUntil("no leader is known", () -> replica.status().leader() == null);

            CompletableFuture<Payload> before = session.propose(Payload.of(1L));
            lost.cancel(false);
            replica.propose(Payload.of(200L)).cancel(false);
            session.propose(Payload.of(400L)).orTimeout(1, TimeUnit.MILLISECONDS);
            typed.propose(800L).completeOnTimeout(0L, 1, TimeUnit.MILLISECONDS);
            typed.renewingSession().propose(1600L).cancel(true);
            CompletableFuture<Payload> after = session.propose(Payload.of(2L));
            cluster.pass(Duration.ofMillis(10));
            cluster.heal();

            assertThat(cluster.join(before).asLong()).isEqualTo(1);
            assertThat(cluster.join(after).asLong()).isEqualTo(3);
            assertThat(cluster.join(replica.read(Payload.EMPTY)).asLong()).isEqualTo(3);
        }
    }
}
