package dev.lockstep.raft.testkit.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica answers only from a state that it can vouch for, and a correct service is served. */
class VouchedAnswersTest {
    private static final Duration SLOW = Duration.ofSeconds(10);

    private RaftCluster cluster;
    private ReplicatedGroup<Till> group;
    private Consumer<Duration> sleeper;
    private Duration hashCost = Duration.ZERO;
    private long total;
    private boolean isRepaired;
    private boolean isSnapshotEndless;
    private int queries;
    private int hashes;
    private int copies;
    private int mostCopies;

    // The release that the next replica runs.
    private long step = 1;
    private long stepIncrease;
    private boolean hashThrows;

    private final class Till implements PublishingStateMachine, StateHasher {
        private final long ownStep = step;
        private final boolean fails = hashThrows;
        private long sum;

        @Override
        public Payload apply(Command command, EventSink events) {
            sum += ownStep;
            events.publish("sum", command.payload());
            return Payload.of(sum);
        }

        @Override
        public Payload query(Payload query) {
            queries++;
            return Payload.of(sum);
        }

        @Override
        public SnapshotSource snapshot() {
            long copy = sum;
            return out -> {
                while (isSnapshotEndless) {
                    sleeper.accept(Duration.ofMillis(10));
                    out.write(new byte[1 << 16]);
                }
                out.writeLong(copy);
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sum = in.readLong();
        }

        @Override
        public StateHasher stateHasher() {
            return this;
        }

        @Override
        public long scheme() {
            return 1;
        }

        @Override
        public LongSupplier capture() {
            long copy = sum;
            hashes++;
            mostCopies = Math.max(mostCopies, ++copies);
            return () -> {
                if (fails && !isRepaired) {
                    throw new IllegalStateException("no hash");
                }
                if (!hashCost.isZero()) {
                    sleeper.accept(hashCost);
                }
                copies--;
                return copy;
            };
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void open(int nodes, long seed) {
        cluster = RaftCluster.simulated(nodes, seed).allowResultChange();
        sleeper = cluster.sleeper();
        group =
                cluster.open(
                        "g",
                        () -> {
                            Till till = new Till();
                            step += stepIncrease;
                            return till;
                        });
        cluster.nodes().forEach(node -> group.on(node).awaitReady().join());
    }

    private void start(int nodes, long seed) {
        open(nodes, seed);
        write("n1");
        cluster.pass(Duration.ofSeconds(3));
    }

    private void write(String node) {
        assertThat(group.on(node).propose(Payload.EMPTY).join().asLong()).isEqualTo(++total);
    }

    private long read(String node, ReadLevel level) {
        return group.on(node).read(Payload.EMPTY, level).join().asLong();
    }

    private void assertServes(String node) {
        assertThat(read(node, ReadLevel.LINEARIZABLE)).isEqualTo(total);
        write(node);
    }

    private void assertRefuses(String node) {
        for (ReadLevel level : List.of(ReadLevel.LINEARIZABLE, ReadLevel.LOCAL)) {
            assertThatThrownBy(() -> read(node, level)).hasCauseInstanceOf(NotDone.class);
        }
        assertThatThrownBy(() -> group.on(node).nextEvents("sum", 0).join())
                .hasCauseInstanceOf(NotDone.class);
        assertThat(isReady(node)).isFalse();
    }

    private boolean isReady(String node) {
        return cluster.host(node).health().isReady();
    }

    private void restart(List<String> nodes) {
        nodes.forEach(cluster::stop);
        nodes.forEach(cluster::start);
    }

    private String follower() {
        return group.leader().equals("n1") ? "n2" : "n1";
    }

    @ParameterizedTest
    @CsvSource({"3, false", "3, true", "2, false", "2, true", "5, true"})
    void onlyTheReplicaWhoseResultWasSeenGoesOn(int nodes, boolean leadershipMoves) {
        stepIncrease = 10;
        open(nodes, 1);
        String responder = group.leader();
        long seen = group.onLeader().propose(Payload.EMPTY).join().asLong();
        if (leadershipMoves) {
            group.onLeader().transferLeadership(NodeId.of(follower())).join();
        }
        cluster.pass(Duration.ofSeconds(10));

        assertThat(read(responder, ReadLevel.LINEARIZABLE)).isEqualTo(seen);
        assertThat(group.leader()).isEqualTo(responder);
        cluster.nodes().stream()
                .filter(node -> !node.equals(responder))
                .forEach(this::assertRefuses);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void hostThatAwaitsItsComparisonForwardsWritesAndNoRead(long newStep) {
        start(3, 1);
        hashCost = SLOW.multipliedBy(2);
        step = newStep;
        String node = follower();
        restart(List.of(node));
        List<Long> events = new ArrayList<>();
        var unused = group.on(node).subscribe("sum", 0, batch -> events.add(batch.index()));

        write(node);
        CompletableFuture<Payload> early = group.on(node).read(Payload.EMPTY);
        assertThatThrownBy(early::join).hasMessageContaining("wait for awaitReady()");
        assertThat(queries).isZero();
        assertThat(isReady(node)).isFalse();
        assertThat(events).isEmpty();

        cluster.pass(Duration.ofMinutes(1));
        assertThat(isReady(node)).isEqualTo(newStep == 1);
        assertThat(events).hasSize(newStep == 1 ? 2 : 0);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void leaderThatAwaitsItsComparisonHandsOver(long newStep) {
        start(3, 1);
        hashCost = SLOW;
        step = newStep;
        String node = follower();
        restart(List.of(node));
        write(node);
        cluster.pass(Duration.ofSeconds(1));

        group.onLeader().transferLeadership(NodeId.of(node)).join();

        write(node);
        assertThat(group.on(node).status().role()).isEqualTo(Role.FOLLOWER);
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 2", "3, 3", "3, 4", "5, 5"})
    void restartOfAllTakesOnlyOneSlowHash(int nodes, long seed) {
        start(nodes, seed);
        hashCost = Duration.ofSeconds(6); // two would exceed the deadline of a call
        restart(cluster.nodes());

        for (int second = 0; second < 60; second++) {
            cluster.nodes().forEach(this::assertServes);
            cluster.pass(Duration.ofSeconds(1));
        }

        assertThat(cluster.nodes()).allMatch(this::isReady);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void restartOfAllWithAnotherEffectAnswersNothingUntilTheRollback(int nodes) {
        start(nodes, 1);
        step = 2;
        for (int restarts = 0; restarts < 2; restarts++) {
            restart(cluster.nodes());
            CompletableFuture<Payload> write = group.on("n1").propose(Payload.EMPTY);
            cluster.nodes().forEach(this::assertRefuses);
            assertThatThrownBy(write::join).hasCauseInstanceOf(NotDone.class);
        }
        assertThat(cluster.host("n1").health().notReady().toString())
                .contains("before its restart");

        step = 1;
        restart(cluster.nodes());
        cluster.nodes().forEach(node -> group.on(node).awaitReady().join());
        assertThat(group.on("n1").nextEvents("sum", 0).join().batches()).hasSize(1);
        cluster.nodes().forEach(this::assertServes);
    }

    @Test
    void hostWithoutARecentHashDoesNotClearTheOthers() {
        open(3, 1);
        String absent = follower();
        cluster.stop(absent);
        write("n3");
        cluster.pass(Duration.ofSeconds(3));
        cluster.nodes().stream().filter(node -> !node.equals(absent)).forEach(cluster::stop);
        step = 2;

        cluster.nodes().forEach(cluster::start);

        cluster.pass(Duration.ofSeconds(10));
        cluster.nodes().forEach(this::assertRefuses);
    }

    @Test
    void replaysOfManyGroupsTakeTurnsAndAreHashedOnce() {
        start(1, 1);
        List<ReplicatedGroup<Till>> groups = new ArrayList<>(List.of(group));
        for (int i = 1; i < 30; i++) {
            groups.add(cluster.open("other" + i, Till::new));
            groups.get(i).onLeader().propose(Payload.EMPTY).join();
        }
        cluster.pass(Duration.ofSeconds(10));
        hashCost = Duration.ofMillis(10);
        hashes = 0;

        restart(cluster.nodes());

        groups.forEach(each -> each.on("n1").awaitReady().join());
        assertThat(mostCopies).isEqualTo(8);
        assertThat(hashes).isEqualTo(groups.size());
    }

    @Test
    void hashOfAReplayIsNotReusedAfterACommand() {
        start(3, 1);
        cluster.stop("n1");
        cluster.pass(Duration.ofSeconds(1));
        write("n2");
        List.of("n2", "n3").forEach(cluster::stop);

        cluster.nodes().forEach(cluster::start);

        cluster.nodes().forEach(this::assertServes);
    }

    @Test
    void readWaitsForAComparisonThatEndsInTime() {
        start(3, 1);
        hashCost = Duration.ofSeconds(4);
        String node = follower();
        restart(List.of(node));

        assertThat(read(node, ReadLevel.LINEARIZABLE)).isEqualTo(total);
        assertThat(queries).isOne();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void slowCheckOfAChangedReplayLetsNoCallThrough(int nodes) {
        start(nodes, 1);
        hashCost = Duration.ofSeconds(6);
        step = 2;
        restart(cluster.nodes());

        cluster.nodes().forEach(this::assertRefuses);
        assertThat(queries).isZero();
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 2", "3, 1", "3, 2"})
    void lastWriteBeforeACloseIsChecked(int nodes, long newStep) {
        cluster = RaftCluster.simulated(nodes, 1).allowResultChange();
        group = cluster.open("g", Till::new);
        write(group.leader());
        step = newStep;

        restart(cluster.nodes());

        cluster.nodes().forEach(newStep == 1 ? this::assertServes : this::assertRefuses);
    }

    @Test
    void snapshotInProgressGivesWayToTheHashOfAClose() {
        start(1, 1);
        isSnapshotEndless = true;
        var unused = group.on("n1").snapshot();
        cluster.pass(Duration.ofMillis(20));
        write("n1");
        step = 2;
        long before = group.on("n1").logTimeMillis();

        restart(cluster.nodes());

        assertRefuses("n1");
        assertThat(group.on("n1").logTimeMillis() - before).isLessThan(5_000);
    }

    @Test
    void closeStartsNoHashThatItHasNoTimeFor() {
        start(1, 1);
        hashCost = Duration.ofSeconds(6);
        write("n1");
        cluster.pass(Duration.ofSeconds(10));
        write("n1");
        hashes = 0;

        cluster.stop("n1");

        assertThat(hashes).isZero();
    }

    @Test
    void subscriberOfAPendingReplicaLosesNoEvent() {
        start(3, 1);
        hashCost = SLOW;
        String node = follower();
        restart(List.of(node));
        List<Long> events = new ArrayList<>();
        var unused = group.on(node).subscribe("sum", 0, batch -> events.add(batch.index()));

        for (int i = 0; i < 120; i++) {
            group.onLeader().propose(Payload.wrap(new byte[100_000])).join();
        }
        assertThat(events).isEmpty();
        cluster.pass(Duration.ofMinutes(1));

        assertThat(events).hasSize(121);
    }

    @Test
    void localReadThatWaitsRunsOnceTheLeaderIsLost() {
        start(2, 1);
        hashCost = Duration.ofSeconds(20);
        String node = follower();
        String leader = group.leader();
        restart(List.of(node));
        write(node);
        cluster.pass(Duration.ofMillis(200));
        cluster.kill(leader);

        assertThat(read(node, ReadLevel.LOCAL)).isEqualTo(total);
    }

    @Test
    void hashThatThrowsBrieflyIsTriedAgainInAnIdleGroup() {
        start(3, 1);
        String node = follower();
        hashThrows = true;
        restart(List.of(node));
        cluster.pass(Duration.ofSeconds(5));
        assertRefuses(node);

        isRepaired = true;
        cluster.pass(Duration.ofMinutes(2));

        assertThat(isReady(node)).isTrue();
    }

    @Test
    void operatorAcceptsAnotherEffectOnce() {
        start(1, 1);
        step = 2;
        restart(cluster.nodes());
        assertRefuses("n1");

        cluster.options(RaftOptions.defaults().with().compareStateOnOpen(false).build());
        restart(cluster.nodes());
        assertThat(read("n1", ReadLevel.LINEARIZABLE)).isEqualTo(2);

        cluster.options(RaftOptions.defaults());
        restart(cluster.nodes());
        assertThat(read("n1", ReadLevel.LINEARIZABLE)).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void hashThatThrowsStopsADeployUnlessAllDo(boolean throwsEverywhere) {
        hashThrows = throwsEverywhere;
        start(3, 1);
        hashThrows = true;
        String node = follower();
        restart(List.of(node));
        cluster.pass(Duration.ofSeconds(3));

        if (throwsEverywhere) {
            assertThat(isReady(node)).isTrue();
            assertServes(node);
        } else {
            assertRefuses(node);
        }
    }
}
