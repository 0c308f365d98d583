package dev.lockstep.raft.testkit.runtime.proposal;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Admission by waiting time, with default options and in virtual time. Snapshots are taken only on
 * request.
 */
class SlowStateMachineTest {
    private static final String DONE = "done";
    private static final String OVERLOADED = "Overloaded";

    private final RaftCluster cluster =
            RaftCluster.simulated(3, 1)
                    .options(RaftOptions.defaults().with().snapshotBytes(1 << 30).build());
    private final Consumer<Duration> sleep = cluster.sleeper();
    private final ReplicatedGroup<Counter> group = cluster.open("g", Counter::new);
    private final String leaderNode = group.leader();
    private final String followerNode = leaderNode.equals("n1") ? "n2" : "n1";
    private final RaftGroup leader = group.on(leaderNode);
    private final RaftGroup follower = group.on(followerNode);
    private final long term = leader.status().term();
    private final Map<String, Integer> outcomes = new TreeMap<>();
    private int pending;

    /** Counts commands. A command or query holds its own cost in milliseconds. */
    private final class Counter implements StateMachine {
        private long count;

        @Override
        public Payload apply(Command command) {
            count++;
            return query(command.payload());
        }

        @Override
        public Payload query(Payload millis) {
            if (millis.asLong() > 0) {
                sleep.accept(ofMillis(millis.asLong()));
            }
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            sleep.accept(ofSeconds(5));
            long captured = count;
            return out -> out.writeLong(captured);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {50, 300, 1000})
    void burstOnAColdGroupIsAppliedOrRejected(int millis) {
        send(leader::propose, 500, millis);
        assertDefiniteOutcomes();
        assertThat(outcomes.get(DONE) * millis).isBetween(7000, 9000);
    }

    @Test
    void excessIsRejectedAtOnceWhenTheCostIsKnown() {
        send(leader::propose, 5, 100);
        awaitOutcomes();
        send(leader::propose, 200, 100);
        cluster.pass(ofMillis(5));
        assertThat(outcomes.get(OVERLOADED)).isBetween(115, 125);
        assertThat(leader.propose(Payload.of(100))).isCompletedExceptionally();
        assertDefiniteOutcomes();
    }

    @ParameterizedTest
    @CsvSource({"false,100", "false,1000", "true,100", "true,1000"})
    void burstThroughAFollowerIsAppliedOrRejected(boolean inSession, int millis) {
        RaftSession session = cluster.join(follower.openSession());
        send(inSession ? session::propose : follower::propose, 200, millis);
        assertDefiniteOutcomes();
        assertThat(outcomes.get(DONE) * millis).isGreaterThanOrEqualTo(6000);
    }

    @Test
    void burstMayCostFarMoreThanThePreviousOne() {
        send(leader::propose, 500, 0);
        cluster.pass(ofSeconds(2));
        send(leader::propose, 500, 1000);
        assertDefiniteOutcomes();
    }

    @Test
    @Tag("slow")
    void costMayRiseWithinABurst() {
        send(leader::propose, 3000, 0);
        send(leader::propose, 10_000, 2);
        assertDefiniteOutcomes();
    }

    @Test
    @Tag("slow")
    void rareExpensiveCommandsLeaveNoUnknownOutcome() {
        Random random = new Random(1);
        for (int i = 0; i < 5000; i++) {
            send(leader::propose, 1, random.nextInt(20) == 0 ? 100 : 0);
        }
        assertDefiniteOutcomes();
        // About 1,600 would fit, but this sequence starts at more than twice its mean cost.
        assertThat(outcomes.get(DONE)).isGreaterThan(600);
    }

    @Test
    void oneSlowCommandCausesNoRejection() {
        send(leader::propose, 1, 2500);
        send(leader::propose, 500, 0);
        cluster.pass(ofMillis(2600));
        assertThat(outcomes).isEqualTo(Map.of(DONE, 501));
    }

    @Test
    void estimateDoesNotOutliveTheOverload() {
        send(leader::propose, 100, 500);
        awaitOutcomes();
        cluster.pass(ofSeconds(3));
        outcomes.clear();
        send(leader::propose, 500, 0);
        cluster.pass(ofMillis(100));
        assertThat(outcomes).isEqualTo(Map.of(DONE, 500));
    }

    @Test
    @Tag("slow")
    void steadyOverloadSurvivesASnapshotAndATenfoldCost() {
        RaftSession session = cluster.join(follower.openSession());
        for (int tick = 0; tick < 500; tick++) {
            int millis = tick < 400 ? 20 : 200;
            send(leader::propose, 5, millis);
            send(follower::propose, 5, millis);
            send(session::propose, 2, millis);
            if (tick == 250) {
                var unused = leader.snapshot();
            }
            cluster.pass(ofMillis(100));
        }
        assertDefiniteOutcomes();
        assertThat(outcomes.get(DONE)).isGreaterThan(1700);
    }

    @Test
    void transferUnderOverloadLeavesNoUnknownOutcome() {
        send(leader::propose, 40, 100);
        send(follower::propose, 100, 100);
        cluster.pass(ofSeconds(4));
        cluster.join(leader.transferLeadership(NodeId.of(followerNode)));
        awaitOutcomes();
        assertThat(outcomes).containsOnlyKeys(DONE, OVERLOADED);
    }

    @Test
    @Tag("slow")
    void groupsThatShareAThreadShareItsCapacity() {
        List<RaftGroup> groups = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            groups.add(cluster.open("shared" + i, Counter::new).onLeader());
        }
        groups.forEach(each -> send(each::propose, 300, 20));
        cluster.pass(ofSeconds(4));
        assertThat(outcomes.get(OVERLOADED)).isGreaterThan(1200);
        awaitOutcomes();
        assertThat(outcomes).containsOnlyKeys(DONE, OVERLOADED);
    }

    @Test
    void slowQueriesAreRejectedAndDoNotDelayWrites() {
        send(leader::read, 500, 100);
        cluster.pass(ofMillis(50));
        CompletableFuture<Payload> write = leader.propose(Payload.of(0));
        cluster.pass(ofMillis(500));
        assertThat(write).isCompleted();
        assertThat(outcomes.get(OVERLOADED)).isGreaterThan(400);
        awaitOutcomes();
        assertThat(outcomes).containsOnlyKeys(DONE, OVERLOADED);
    }

    @Test
    void slowSnapshotCausesNoElectionOrRejection() {
        cluster.join(leader.propose(Payload.of(0)));
        CompletableFuture<?> snapshot = leader.snapshot();
        cluster.pass(ofMillis(50));
        send(leader::propose, 200, 0);
        cluster.join(snapshot);
        awaitOutcomes();
        assertThat(outcomes).containsOnlyKeys(DONE);
        assertThat(leader.status().term()).isEqualTo(term);
    }

    @Test
    void stuckLeaderHandsOverWithItsHeldProposals() {
        var unused = leader.read(Payload.of(20_000));
        cluster.pass(ofMillis(50));
        send(follower::propose, 100, 0);
        cluster.pass(ofSeconds(4));
        assertThat(group.leader()).isNotEqualTo(leaderNode);
        assertThat(outcomes.get(DONE)).isGreaterThanOrEqualTo(92);
        cluster.pass(ofSeconds(20));
    }

    private void send(Function<Payload, CompletableFuture<Payload>> call, int count, long millis) {
        for (int i = 0; i < count; i++) {
            pending++;
            var unused =
                    call.apply(Payload.of(millis))
                            .whenComplete(
                                    (result, e) -> {
                                        pending--;
                                        outcomes.merge(
                                                e == null
                                                        ? DONE
                                                        : RaftException.in(e)
                                                                .getClass()
                                                                .getSimpleName(),
                                                1,
                                                Integer::sum);
                                    });
        }
    }

    private void awaitOutcomes() {
        cluster.waitUntil("all calls end", () -> pending == 0);
    }

    private void assertDefiniteOutcomes() {
        awaitOutcomes();
        assertThat(outcomes).containsOnlyKeys(DONE, OVERLOADED);
        assertThat(leader.status().term()).isEqualTo(term);
        long applied = cluster.join(leader.read(Payload.of(0))).asLong();
        assertThat(applied).isEqualTo((long) outcomes.get(DONE));
    }
}
