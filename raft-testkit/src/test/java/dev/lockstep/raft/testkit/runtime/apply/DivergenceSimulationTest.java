package dev.lockstep.raft.testkit.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Replicas that differ, briefly or for good, and deploys of a release that computes another state.
 */
@Tag("simulation")
class DivergenceSimulationTest {
    private static final Payload ONE = Payload.of(1);

    private final Map<String, Counter> machines = new TreeMap<>();
    private RaftCluster cluster;
    private ReplicatedGroup<Counter> group;
    private Counter newest;
    private Consumer<Duration> sleeper;

    // The release that the next replica runs. Scheme 0 has only stateHash, and -1 no hash at all.
    private long scheme = 1;
    private long step = 1;
    private Duration hashCost = Duration.ZERO;
    private boolean hashFails;

    private final class Counter implements StateMachine, StateHasher {
        private final long ownScheme = scheme;
        private final long ownStep = step;
        private final boolean fails = hashFails;
        long count;
        int hashes;

        /** Part of the state until the next command. */
        long cache;

        Duration nextPause = Duration.ZERO;

        @Override
        public Payload apply(Command command) {
            Duration pause = nextPause;
            nextPause = Duration.ZERO;
            if (!pause.isZero()) {
                sleeper.accept(pause);
            }
            count += ownStep;
            cache = 0;
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long copy = count;
            return out -> out.writeLong(copy);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }

        @Override
        public OptionalLong stateHash() {
            return ownScheme == 0 ? OptionalLong.of(count + cache) : OptionalLong.empty();
        }

        @Override
        public StateHasher stateHasher() {
            return ownScheme > 0 ? this : null;
        }

        @Override
        public long scheme() {
            return ownScheme;
        }

        @Override
        public LongSupplier capture() {
            long hash = count + cache;
            return () -> {
                if (fails) {
                    throw new IllegalStateException("no hash");
                }
                if (!hashCost.isZero()) {
                    sleeper.accept(hashCost);
                }
                hashes++;
                return hash;
            };
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void start(int nodes, long seed, RaftOptions options) {
        cluster = RaftCluster.simulated(nodes, seed).options(options);
        sleeper = cluster.sleeper();
        Iterator<String> first = cluster.nodes().iterator();
        group =
                cluster.open(
                        "g",
                        () -> {
                            newest = new Counter();
                            if (first.hasNext()) {
                                machines.put(first.next(), newest);
                            }
                            return newest;
                        });
        group.onLeader().propose(ONE).join();
        pass(3_000);
    }

    private void start(int nodes) {
        start(nodes, 1, RaftOptions.defaults());
    }

    private void pass(long millis) {
        cluster.pass(Duration.ofMillis(millis));
    }

    private void restart(String node) {
        cluster.stop(node);
        cluster.start(node);
        machines.put(node, newest);
    }

    private List<String> halted() {
        return cluster.nodes().stream()
                .filter(node -> group.on(node).status().role() == Role.HALTED)
                .toList();
    }

    private boolean isReady(String node) {
        return cluster.host(node).health().isReady();
    }

    private String follower() {
        return group.leader().equals("n1") ? "n2" : "n1";
    }

    private List<String> findings(String node) {
        return cluster.host(node).findings().stream().map(HostFinding::code).toList();
    }

    /** Restarts a host under writes, and returns whether it became ready within the time. */
    private boolean becomesReady(String node, long millis) {
        String other = node.equals("n3") ? "n2" : "n3";
        restart(node);
        CompletableFuture<Long> ready = group.on(node).awaitReady();
        for (long passed = 0; passed < millis && !isReady(node); passed += 20) {
            CompletableFuture<Payload> unused = group.on(other).propose(ONE);
            pass(20);
        }
        assertThat(ready.isDone() && !ready.isCompletedExceptionally()).isEqualTo(isReady(node));
        return isReady(node);
    }

    static Stream<Arguments> worlds() {
        int seeds = Boolean.getBoolean("lockstep.long") ? 1_000 : 36;
        return IntStream.rangeClosed(1, seeds)
                .mapToObj(seed -> Arguments.of(seed, 3 + seed % 3, seed % 4 == 0));
    }

    @ParameterizedTest
    @MethodSource("worlds")
    @Tag("slow")
    void haltsNeverTakeTheQuorum(int seed, int nodes, boolean differsForGood) {
        Random random = new Random(seed);
        scheme = seed % 5 == 0 ? 0 : 1;
        start(
                nodes,
                seed,
                RaftOptions.defaults().with().compareStateEvery(scheme == 0 ? 2 : 50).build());
        int tolerated = (nodes - 1) / 2;
        for (int episode = 0; episode < 3; episode++) {
            List<String> running = new ArrayList<>(cluster.nodes());
            running.removeAll(halted());
            Collections.shuffle(running, random);
            // Some replicas report late, while the others differ in turn.
            int slow = nodes / 2;
            for (String node : running.subList(0, slow)) {
                machines.get(node).nextPause = Duration.ofMillis(random.nextInt(1_500 * nodes));
            }
            for (String node : running.subList(slow, running.size())) {
                CompletableFuture<Payload> unused = group.on(node).propose(ONE);
                pass(50);
                if (differsForGood) {
                    machines.get(node).count += random.nextInt(2);
                } else {
                    machines.get(node).cache = 1L + random.nextInt(1_000);
                }
                pass(1_000 + random.nextInt(500));
                disturb(running.get(random.nextInt(running.size())), random);
            }
            cluster.heal();
            pass(10_000);
            assertThat(halted()).hasSizeLessThanOrEqualTo(tolerated);
        }
        if (cluster.nodes().stream().noneMatch(this::isReady)) {
            acceptReplay();
        }
        assertThat(group.onLeader().propose(ONE).join()).isEqualTo(Payload.EMPTY);
    }

    /** The last trusted replica has lost its state in a restart, so an operator must decide. */
    private void acceptReplay() {
        String node =
                cluster.nodes().stream()
                        .filter(
                                each ->
                                        cluster.host(each)
                                                .health()
                                                .notReady()
                                                .toString()
                                                .contains("before its restart"))
                        .findFirst()
                        .orElseThrow();
        cluster.options(RaftOptions.defaults().with().compareStateOnOpen(false).build());
        restart(node);
        pass(10_000);
    }

    private void disturb(String node, Random random) {
        switch (random.nextInt(8)) {
            case 0 -> cluster.isolate(node);
            case 1 -> restart(node);
            case 2 -> {
                CompletableFuture<NodeId> unused = group.on(node).transferLeadership(null);
            }
            default -> cluster.heal();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {400, 800, 1_600})
    void replicaIsReadySoonAfterItsSlowHash(int hashMillis) {
        start(3);
        hashCost = Duration.ofMillis(hashMillis);
        String node = follower();
        restart(node);

        int millisSinceHash = 0;
        for (int passed = 0; passed < 10_000 && !isReady(node); passed += 10) {
            int hashes = newest.hashes;
            pass(10);
            millisSinceHash = newest.hashes == hashes ? millisSinceHash + 10 : 0;
        }

        assertThat(isReady(node)).isTrue();
        assertThat(millisSinceHash).isLessThan(100);
    }

    @Test
    void findingEndsWhenTheReplicasAgreeAgain() {
        start(2);
        String leader = group.leader();
        group.onLeader().propose(ONE).join();
        machines.get(leader).cache = 7;
        pass(3_000);
        assertThat(findings(leader)).contains("STATES_DIFFER");

        group.onLeader().propose(ONE).join();
        pass(3_000);
        assertThat(findings(leader)).doesNotContain("STATES_DIFFER");
    }

    @Test
    void leaderHasNoFindingOfItsOwnWhenAMinorityHalts() {
        start(3);
        String odd = follower();
        machines.get(odd).count++;
        group.onLeader().propose(ONE).join();
        pass(3_000);

        assertThat(halted()).containsExactly(odd);
        assertThat(findings(group.leader())).doesNotContain("STATES_DIFFER");
    }

    @ParameterizedTest
    @CsvSource({"3, 1, 0", "3, 0, 0", "5, 1, 0", "3, 1, 4000"})
    void firstHostOfAReleaseWithAnotherEffectIsNeverReady(
            int nodes, long hashScheme, long hashMillis) {
        scheme = hashScheme;
        hashCost = Duration.ofMillis(hashMillis);
        start(nodes);
        String first = group.leader().equals("n3") ? "n1" : group.leader();
        step = 2;

        assertThat(becomesReady(first, 1_000 + 6 * hashMillis + 3_000)).isFalse();
        assertThat(halted()).containsExactly(first);
    }

    @Test
    void readInTheSameBatchDoesNotLetReadinessSkipTheComparison() {
        start(3);
        String node = follower();
        step = 2;
        hashCost = Duration.ofSeconds(1); // so that the replica catches up before it halts
        restart(node);

        CompletableFuture<Payload> read = group.on(node).read(ONE, ReadLevel.LINEARIZABLE);
        CompletableFuture<Long> ready = group.on(node).awaitReady();
        pass(10_000);

        assertThat(read).isCompletedExceptionally();
        assertThat(ready).isNotCompleted();
        assertThat(halted()).containsExactly(node);
    }

    @Test
    void readinessDoesNotWaitForThePeersHashBudget() {
        start(3);
        hashCost = Duration.ofSeconds(4);
        group.onLeader().propose(ONE).join();
        pass(10_000);
        String node = follower();
        group.on(node).snapshot().join();
        assertThat(becomesReady(node, 20_000)).isTrue();
    }

    @Test
    void hostThatDiffersFromItsOnlyPeerIsNotReadyUntilItIsRolledBack() {
        start(2);
        String first = follower();
        step = 2;
        restart(first);
        pass(120_000);
        assertThat(cluster.host(first).health().notReady())
                .singleElement()
                .asString()
                .contains("differs");
        assertThat(isReady(group.leader())).isTrue();

        step = 1;
        restart(first);
        pass(3_000);
        assertThat(isReady(first)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "0, 0", "1, 2", "1, 0", "1, -1", "-1, 1", "-1, -1"})
    void harmlessRestartOrImpossibleComparisonIsReadyAtOnce(long before, long after) {
        scheme = before;
        start(3);
        scheme = after;
        step = before == after ? 1 : 2;

        assertThat(becomesReady(follower(), 1_000)).isTrue();
    }

    @Test
    void hostIsReadyAtOnceBesideADeadOneAndBesideFailingHashes() {
        hashFails = true;
        start(5);
        hashFails = false;
        String first = follower();
        cluster.kill(group.leader().equals("n5") ? "n4" : "n5");
        pass(2_000);

        assertThat(becomesReady(first, 1_000)).isTrue();
    }

    @Test
    void stuckVoterDelaysReadinessOnlyForAWhile() {
        start(3);
        String first = follower();
        String stuck =
                cluster.nodes().stream()
                        .filter(node -> !node.equals(first) && !node.equals(group.leader()))
                        .findAny()
                        .orElseThrow();
        machines.get(stuck).nextPause = Duration.ofSeconds(90);
        group.onLeader().propose(ONE).join();
        scheme = 2;
        restart(first);
        pass(62_000);

        assertThat(isReady(first)).isTrue();
        pass(30_000);
    }

    @ParameterizedTest
    @CsvSource({"2, 0", "3, 20"})
    void pauseDoesNotEndTheWaitForAComparison(int nodes, long lagMinutes) {
        start(nodes);
        String first = follower();
        machines.forEach(
                (node, machine) ->
                        machine.nextPause =
                                Duration.ofMinutes(node.equals(first) ? 0 : lagMinutes));
        CompletableFuture<Payload> unused = group.onLeader().propose(ONE);
        pass(100);
        step = 2;
        restart(first);
        cluster.skip(Duration.ofMinutes(2));

        assertThat(cluster.host(first).health().notReady())
                .singleElement()
                .asString()
                .contains("the other replicas'");
        cluster.skip(Duration.ofMinutes(lagMinutes));
    }

    @Test
    void closingEndsAWaitThatHasNotReachedTheComparisonYet() {
        start(2);
        String first = follower();
        step = 2;
        restart(first);
        pass(3_000);
        CompletableFuture<Void> stopped = group.on(first).stopped();

        CompletableFuture<Long> ready = group.on(first).awaitReady();
        group.on(first).close();
        pass(100);

        assertThat(ready).isCompletedExceptionally();
        assertThat(stopped).isDone();
    }

    @Test
    void closingEndsTheWaitForAComparison() {
        start(2);
        String first = follower();
        step = 2;
        restart(first);
        CompletableFuture<Long> ready = group.on(first).awaitReady();
        pass(3_000);
        CompletableFuture<Void> stopped = group.on(first).stopped();
        group.on(first).close();
        pass(100);

        assertThat(ready).isCompletedExceptionally();
        assertThat(stopped).isDone();
    }
}
