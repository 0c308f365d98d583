package dev.lockstep.raft.testkit.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks, among other things, that a quiet group compares its states, and that a deploy raises no
 * false alarm.
 */
@Tag("simulation")
class StateHasherSimulationTest {
    private static final Payload ONE = Payload.of(1);
    private static final RaftOptions DEFAULTS = RaftOptions.defaults();

    private final List<String> alarms = new ArrayList<>();
    private final List<Counter> machines = new ArrayList<>();
    private RaftCluster cluster;
    private Consumer<Duration> sleeper;
    private int quiescent;

    // The release that the next replica runs. Scheme 0 has only stateHash.
    private long scheme = 1;
    private long restoreError;
    private Duration captureCost = Duration.ZERO;

    private final class Counter implements StateMachine, StateHasher {
        private final long ownScheme = scheme;
        long count;
        int captures;
        long capturedCount;
        final List<Long> capturedCounts = new ArrayList<>();
        Duration ownCost = captureCost;
        boolean fails;

        @Override
        public Payload apply(Command command) {
            count++;
            return Payload.EMPTY; // the simulator would notice a different result first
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
            count = in.readLong() + restoreError;
        }

        @Override
        public OptionalLong stateHash() {
            return ownScheme == 0 ? OptionalLong.of(-count) : OptionalLong.empty();
        }

        @Override
        public StateHasher stateHasher() {
            return ownScheme == 0 ? null : this;
        }

        @Override
        public long scheme() {
            return ownScheme;
        }

        @Override
        public LongSupplier capture() {
            captures++;
            if (fails) {
                throw new IllegalStateException("no hash");
            }
            if (!ownCost.isZero()) {
                sleeper.accept(ownCost);
            }
            capturedCount = count;
            capturedCounts.add(count);
            long hash = count * ownScheme;
            return () -> hash;
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private ReplicatedGroup<Counter> start(RaftOptions options) {
        cluster =
                RaftCluster.simulated(3, 1)
                        .options(options)
                        .listener(
                                node ->
                                        new RaftListener() {
                                            @Override
                                            public void sleeps(GroupId group, boolean asleep) {
                                                quiescent += asleep ? 1 : -1;
                                            }

                                            @Override
                                            public void statesDiffer(
                                                    GroupId group, long index, String evidence) {
                                                alarms.add(evidence);
                                            }

                                            @Override
                                            public void halted(GroupId group, Fault fault) {
                                                alarms.add(node + " " + fault.code());
                                            }
                                        });
        sleeper = cluster.sleeper();
        ReplicatedGroup<Counter> group = cluster.open("g", this::newCounter);
        group.onLeader().propose(ONE).join();
        pass(5);
        return group;
    }

    private Counter newCounter() {
        Counter counter = new Counter();
        machines.add(counter);
        return counter;
    }

    /** Returns a node's first state machine. */
    private Counter machine(String node) {
        return machines.get(cluster.nodes().indexOf(node));
    }

    private void pass(int seconds) {
        cluster.pass(Duration.ofSeconds(seconds));
    }

    private String follower(ReplicatedGroup<Counter> group) {
        return group.leader().equals("n1") ? "n2" : "n1";
    }

    private void restart(String node) {
        cluster.stop(node);
        cluster.start(node);
    }

    private void assertHalted(String node) {
        assertThat(alarms)
                .filteredOn(alarm -> alarm.endsWith("STATE_DIVERGED"))
                .containsExactly(node + " STATE_DIVERGED");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicaThatDiffersHaltsAfterOneWrite(boolean isLeader) {
        ReplicatedGroup<Counter> group = start(DEFAULTS);
        String node = isLeader ? group.leader() : follower(group);
        machine(node).count++;
        group.onLeader().propose(ONE).join();
        pass(3);
        assertHalted(node);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void wrongRestoreIsFoundWithoutAnyWrite(int sleepAfterSeconds) {
        ReplicatedGroup<Counter> group =
                start(DEFAULTS.with().sleepAfter(Duration.ofSeconds(sleepAfterSeconds)).build());
        String node = follower(group);
        group.on(node).snapshot().join();
        pass(10);
        restoreError = 1;
        restart(node);
        pass(10);
        assertHalted(node);
    }

    @Test
    void replicaThatWasCutOffIsComparedWithoutAnyWrite() {
        ReplicatedGroup<Counter> group = start(DEFAULTS);
        String node = follower(group);
        cluster.isolate(node);
        machine(node).count++;
        pass(30);
        cluster.heal();
        pass(10);
        assertHalted(node);
    }

    @Test
    void idleGroupComparesOnceAndThenQuiesces() {
        ReplicatedGroup<Counter> group =
                start(DEFAULTS.with().sleepAfter(Duration.ofSeconds(2)).build());
        long lastIndex = group.onLeader().status().lastIndex();
        group.onLeader().propose(ONE).join();
        pass(600);
        assertThat(group.onLeader().status().lastIndex()).isEqualTo(lastIndex + 2);
        assertThat(quiescent).isEqualTo(3);
        assertThat(alarms).isEmpty();
    }

    @Test
    void optionTurnsComparisonsOff() {
        ReplicatedGroup<Counter> group = start(DEFAULTS.with().compareStateEvery(0).build());
        assertThat(machine(group.leader()).captures).isZero();
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(longs = {0, 2})
    void deployAndRollbackOfAnotherSchemeRaiseNoAlarm(long other) {
        ReplicatedGroup<Counter> group = start(DEFAULTS.with().compareStateEvery(3).build());
        for (long next : List.of(other, 1L)) {
            scheme = next;
            for (String node : cluster.nodes()) {
                restart(node);
                pass(5);
                group.onLeader().propose(ONE).join();
                pass(3);
            }
        }
        assertThat(alarms).isEmpty();
    }

    @Test
    void failedHashSkipsOnlyThatComparison() {
        ReplicatedGroup<Counter> group = start(DEFAULTS);
        Counter machine = machine(follower(group));
        machine.fails = true;
        machine.count++;
        group.onLeader().propose(ONE).join();
        pass(3);
        assertThat(alarms).isEmpty();
        machine.fails = false;
        group.onLeader().propose(ONE).join();
        pass(3);
        assertHalted(follower(group));
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {1, 8})
    void slowHashesOfBusyGroupsTakeLessThanFivePercentAndNoGroupStarves(int count) {
        start(DEFAULTS);
        captureCost = Duration.ofMillis(200);
        List<ReplicatedGroup<Counter>> groups =
                IntStream.range(0, count)
                        .mapToObj(i -> cluster.open("g" + i, this::newCounter))
                        .toList();
        int seconds = 300;
        for (int second = 0; second < seconds; second++) {
            groups.forEach(group -> group.onLeader().propose(ONE).join());
            pass(1);
        }
        List<Counter> slow = machines.subList(3, machines.size());
        int capturesPerHost = slow.stream().mapToInt(machine -> machine.captures).sum() / 3;
        assertThat(captureCost.multipliedBy(capturesPerHost))
                .isLessThan(Duration.ofSeconds(seconds / 20));
        assertThat(slow).allMatch(machine -> machine.captures >= 3);
        assertThat(alarms).isEmpty();
    }

    @Test
    @Tag("slow")
    void replaySkipsMostComparisonsButNotTheLast() {
        ReplicatedGroup<Counter> group = start(DEFAULTS);
        String node = follower(group);
        group.on(node).snapshot().join();
        cluster.stop(node);
        for (int second = 0; second < 60; second++) {
            group.onLeader().propose(ONE).join();
            pass(2);
        }
        captureCost = Duration.ofSeconds(3);
        cluster.start(node);
        pass(120);
        assertThat(machines.get(3).captures).isBetween(2, 4);
        assertThat(machines.get(3).capturedCount).isEqualTo(61);
        assertThat(alarms).isEmpty();
    }

    @Test
    @Tag("slow")
    void replicaThatIsTooSlowForSomeComparisonsRaisesNoAlarm() {
        ReplicatedGroup<Counter> group = start(DEFAULTS);
        Counter slow = machine(follower(group));
        slow.ownCost = Duration.ofMillis(200);
        for (int write = 0; write < 350; write++) {
            group.onLeader().propose(ONE).join();
            cluster.pass(Duration.ofMillis(170));
        }
        assertThat(slow.captures).isBetween(5, 16);
        assertThat(slow.capturedCounts).isSubsetOf(machine(group.leader()).capturedCounts);
        assertThat(alarms).isEmpty();
    }
}
