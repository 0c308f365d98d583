package dev.lockstep.raft.testkit.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import dev.lockstep.raft.testkit.machines.Sum;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A call that the inbox holds for its wave is never lost. */
class WaveSimulationTest {
    private final RaftCluster cluster = RaftCluster.simulated(3, 1);
    private final ReplicatedGroup<Sum> group = cluster.open("g", Sum::new);
    private final String node = group.leader();
    private final RaftGroup leader = group.on(node);

    @AfterEach
    void close() {
        cluster.close();
    }

    private List<CompletableFuture<Payload>> propose(int count) {
        return Stream.generate(() -> leader.propose(Payload.of(1L))).limit(count).toList();
    }

    /** Starts a wave of five, and returns a call that is made while it is uncommitted. */
    private CompletableFuture<Payload> callBehindAWave() {
        long before = leader.status().lastIndex();
        List<?> wave = propose(5);
        cluster.waitUntil("appended", () -> leader.status().lastIndex() == before + wave.size());
        CompletableFuture<Payload> held = leader.propose(Payload.of(100L));
        cluster.pass(Duration.ofNanos(100_000));
        assertThat(leader.status().lastIndex()).isEqualTo(before + wave.size());
        return held;
    }

    @Test
    void heldCallSucceedsAlthoughNoCallerReturns() {
        CompletableFuture<Payload> held = callBehindAWave();
        cluster.pass(Duration.ofMillis(30));
        assertThat(held).isCompletedWithValue(Payload.of(105L));
    }

    @Test
    void heldCallIsAppendedAlthoughTheWaveNeverCommits() {
        long before = leader.status().lastIndex();
        cluster.isolate(node);
        CompletableFuture<Payload> held = callBehindAWave();
        cluster.pass(Duration.ofMillis(10));
        assertThat(leader.status().lastIndex()).isEqualTo(before + 6);
        assertThat(held).isNotDone();
        cluster.heal();
    }

    @Test
    void heavyOpenLoopIsNotHeldWhileCommitsAreSlow() {
        cluster.join(propose(4_000).getLast()); // shows the leader that commands are cheap
        cluster.pass(Duration.ofMillis(100));
        long expected = leader.status().lastIndex();
        cluster.isolate(node);
        for (int millis = 0; millis < 30; millis++) {
            expected += propose(100).size();
            cluster.pass(Duration.ofMillis(1));
            if (millis > 20) {
                assertThat(leader.status().lastIndex()).isEqualTo(expected);
            }
        }
    }

    @Test
    void closingHostFinishesAHeldCall() {
        CompletableFuture<Payload> held = callBehindAWave();
        cluster.stop(node);
        assertThat(held).isCompletedWithValue(Payload.of(105L));
    }

    @Test
    void heldCallCanBeCancelled() {
        callBehindAWave().cancel(false);
        assertThat(cluster.join(leader.propose(Payload.of(0L))).asLong()).isEqualTo(5);
    }
}
