package dev.lockstep.raft.testkit.runtime.duty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.testkit.cluster.ClusterInternals;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import dev.lockstep.raft.testkit.cluster.SimulatedWorld;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.host.SimulatedStore;
import dev.lockstep.raft.testkit.host.StoredMachine;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("simulation")
@Isolated
class ScheduledCommandTest {
    private static final Payload OTHER = Payload.of("other");
    private static final Duration MONTH = Duration.ofDays(30);

    private SimulatedWorld world;
    private final RaftCluster cluster =
            SimulatedWorld.cluster(3, Long.getLong("lockstep.seed", 1), created -> world = created);

    @AutoClose
    private final LoggedLines logged =
            new LoggedLines("dev.lockstep.raft.runtime.duty.CommandScheduler", Level.WARN);

    private ReplicatedGroup<Alarms> group;

    @AfterEach
    void close() {
        try (cluster) {
            assertThat(ClusterInternals.deferredFailures(cluster)).isEmpty();
        }
    }

    @Test
    void eachDeadlineCostsOneEntryAtItsTime() {
        open(Alarms::new);
        long late = set(5_000);
        long early = set(1_234);
        long written = lastIndex();
        pass(2_000);
        assertRang(1, early, 20);
        pass(10_000);
        assertRang(2, late, 20);
        assertThat(lastIndex()).isEqualTo(written + 2);
    }

    @Test
    void cancelledDeadlineCostsNoEntry() {
        open(Alarms::new);
        set(1_000);
        group.onLeader().propose(Payload.of("clear")).join();
        pass(3_000);
        assertThat(state().rings).isZero();
    }

    @Test
    void leaderChangesNeitherRestartNorRepeatATimer() {
        open(Alarms::new);
        long due = set(12_000);
        for (String node : cluster.nodes()) {
            if (!node.equals(group.leader())) {
                lead(node);
            }
            pass(2_000);
        }
        cluster.kill(group.leader());
        pass(10_000);
        assertRang(1, due, 20);
    }

    @Test
    void deadlineDuringATransferRunsOnce() {
        open(Alarms::new);
        for (int delay = 0; delay < 12; delay++) {
            String next = follower();
            set(delay);
            lead(next);
            pass(1_000);
        }
        assertThat(state().rings).isEqualTo(12);
    }

    @Test
    void isolatedLeaderDoesNotPassItsCommandToTheNext() {
        open(Alarms::new);
        long due = set(200);
        cluster.isolate(group.leader());
        pass(5_000);
        cluster.heal();
        pass(15_000);
        assertRang(1, due, 5_000);
    }

    @Test
    @Tag("slow")
    void deadlineThatPassedWhileAllWereDownRunsOnceAfterReplay() {
        cluster.options(RaftOptions.defaults().with().maxApplyingBytes(1024).build());
        Consumer<Duration> sleeper = cluster.sleeper();
        open(() -> slow(sleeper, 2));
        set(0);
        for (int i = 0; i < 200; i++) {
            group.onLeader().propose(OTHER).join();
        }
        group.onLeader().propose(Payload.of("clear")).join();
        set(60_000);
        cluster.nodes().forEach(cluster::kill);
        cluster.skip(Duration.ofHours(1));
        cluster.nodes().forEach(cluster::start);
        pass(10_000);
        assertThat(state().rings).isEqualTo(2);
    }

    @Test
    void durableStateMachineRunsTheDeadlineThatItStoredBeforeARestart() {
        VirtualTime time = new VirtualTime(1);
        Map<String, SimulatedStore> stores = new HashMap<>();
        List<NodeId> voters = cluster.nodes().stream().map(NodeId::of).toList();
        Consumer<String> open =
                node -> {
                    stores.putIfAbsent(node, new SimulatedStore(time.random(), time.sometimes()));
                    cluster.host(node)
                            .open("g", voters, new StoredMachine(Alarms::new, stores.get(node)));
                };
        Supplier<RaftGroup> replica = () -> cluster.host("n1").group("g");
        cluster.nodes().forEach(open);
        replica.get().propose(Alarms.set(60_000, 1)).join();
        pass(5_000);
        for (long rings = 0; rings <= 1; rings++) { // a restart before the deadline, and one after
            cluster.nodes().forEach(cluster::kill);
            cluster.nodes().forEach(cluster::start);
            cluster.nodes().forEach(open);
            pass(10_000);
            assertThat(replica.get().read(OTHER).join().asLong()).isEqualTo(rings);
            pass(60_000);
            assertThat(replica.get().read(OTHER).join().asLong()).isOne();
        }
    }

    @Test
    void commandThatTimesOutRunsOnceAndLaterOnesFollow() {
        cluster.options(
                RaftOptions.defaults()
                        .with()
                        .proposalTimeout(Duration.ofMillis(300))
                        .electionTimeout(
                                Duration.ofSeconds(3)) // so that the leader outlasts the isolation
                        .heartbeatInterval(Duration.ofMillis(100))
                        .build());
        open(Alarms::new);
        set(200);
        long later = set(5_000);
        long written = lastIndex();
        String leader = group.leader();
        RaftGroup replica = group.on(leader);
        long term = replica.status().term();
        cluster.isolate(leader);
        pass(650);
        assertThat(replica.status().lastIndex()).as("one attempt").isEqualTo(written + 1);
        cluster.heal();
        pass(6_000);
        assertThat(replica.status().term()).isEqualTo(term);
        assertRang(2, later, 20);
    }

    @Test
    void newLeaderAsksOnlyAfterTheEntriesOfEarlierTerms() {
        cluster.options(RaftOptions.defaults().with().maxApplyingBytes(1024).build());
        AtomicInteger fewestSeen = new AtomicInteger(Integer.MAX_VALUE);
        open(
                () ->
                        new Alarms() {
                            @Override
                            public ScheduledCommand<Payload> nextScheduledPayload() {
                                fewestSeen.accumulateAndGet(pending.size(), Math::min);
                                return super.nextScheduledPayload();
                            }
                        });
        for (int i = 0; i < 200; i++) {
            set(1_000_000 + i);
        }
        cluster.nodes().forEach(cluster::kill);
        fewestSeen.set(Integer.MAX_VALUE);
        cluster.nodes().forEach(cluster::start);
        pass(5_000);
        assertThat(fewestSeen).hasValue(200);
    }

    @Test
    void replicaThatInstalledTheDeadlineInASnapshotRunsIt() {
        cluster.options(RaftOptions.defaults().with().keptLogBytes(0).build());
        open(Alarms::new);
        String lagging = follower();
        cluster.kill(lagging);
        long due = set(30_000);
        for (int i = 0; i < 3; i++) {
            group.onLeader().propose(OTHER).join();
            pass(3_000);
            ClusterInternals.running(cluster).forEach(node -> group.on(node).snapshot().join());
        }
        cluster.start(lagging);
        pass(3_000);
        assertThat(group.on(lagging).status().snapshot()).isPositive();
        lead(lagging);
        pass(20_000);
        assertRang(1, due, 20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void quiescentGroupWakesForItsDeadline(boolean leaderDies) {
        Set<String> quiescent = new HashSet<>();
        cluster.listener(
                node ->
                        new RaftListener() {
                            @Override
                            public void sleeps(GroupId id, boolean asleep) {
                                boolean unused =
                                        asleep ? quiescent.add(node) : quiescent.remove(node);
                            }
                        });
        cluster.options(RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(2)).build());
        open(Alarms::new);
        long due = set(60_000);
        pass(10_000);
        assertThat(quiescent).contains(group.leader());
        if (leaderDies) {
            cluster.kill(group.leader());
        }
        pass(49_000);
        assertThat(quiescent).contains(group.leader());
        pass(2_000);
        assertRang(1, due, 20);
    }

    @Test
    @Tag("slow")
    void commandPassesWhileOrdinaryWritesAreRefused() {
        Consumer<Duration> sleeper = cluster.sleeper();
        open(() -> slow(sleeper, 20));
        long due = set(6_000);
        RaftGroup leader = group.onLeader();
        AtomicInteger refused = new AtomicInteger();
        for (int round = 0; round < 80; round++) {
            for (int i = 0; i < 50; i++) {
                CompletableFuture<?> unused =
                        leader.propose(OTHER)
                                .whenComplete(
                                        (result, error) ->
                                                refused.addAndGet(
                                                        error instanceof Overloaded ? 1 : 0));
            }
            pass(100);
        }
        pass(10_000);
        assertThat(refused).hasValueGreaterThan(2_000);
        assertRang(1, due, 500);
    }

    @Test
    void commandWaitsForDiskSpace() {
        open(Alarms::new);
        long due = set(20_000);
        List<SimulatedDisk> disks =
                cluster.nodes().stream().map(node -> world.disk(NodeId.of(node))).toList();
        disks.forEach(disk -> disk.setCapacity(disk.usedBytes()));
        CompletableFuture<?> unused = group.onLeader().propose(Payload.of("x".repeat(500_000)));
        pass(60_000);
        assertThat(group.onLeader().status().diskFull()).isNotNull();
        disks.forEach(disk -> disk.setCapacity(Long.MAX_VALUE));
        pass(10_000);
        assertRang(1, due, 50_000);
    }

    @Test
    void refusedCommandIsRetriedAndReportedOnce() {
        AtomicBoolean refuses = new AtomicBoolean();
        AtomicInteger refusals = new AtomicInteger();
        open(
                () ->
                        new Alarms() {
                            @Override
                            public void validateProposal(Payload command) {
                                if (refuses.get()) {
                                    refusals.incrementAndGet();
                                    throw new IllegalArgumentException("not yet");
                                }
                            }
                        });
        long due = set(1_000);
        refuses.set(true);
        pass(11_000);
        assertThat(state().rings).isZero();
        assertThat(refusals).hasValueBetween(10, 40);
        refuses.set(false);
        pass(1_000);
        assertRang(1, due, 11_000);
        assertThat(logged.all()).singleElement().asString().contains("refused", "not yet");
    }

    @Test
    void commandThatLeavesItsDeadlineIsSlowedAndReportedOnce() {
        open(
                () ->
                        new Alarms() {
                            @Override
                            void ring(long due) {}
                        });
        set(0);
        pass(60_000);
        long rings = state().rings;
        assertThat(rings).isBetween(100L, 120L);
        pass(60_000);
        assertThat(state().rings - rings).isBetween(5L, 7L);
        assertThat(logged.all()).singleElement().asString().contains("is still due");

        group.onLeader().propose(Payload.of("clear")).join();
        long due = set(0);
        pass(100);
        assertThat(state().lastRingMillis).as("the next deadline").isGreaterThanOrEqualTo(due);
    }

    @Test
    void exceptionIsReportedOnceAndStopsOnlyTheTimers() {
        AtomicBoolean fails = new AtomicBoolean(true);
        AtomicInteger calls = new AtomicInteger();
        open(
                () ->
                        new Alarms() {
                            @Override
                            public ScheduledCommand<Payload> nextScheduledPayload() {
                                calls.incrementAndGet();
                                if (fails.get()) {
                                    throw new StackOverflowError();
                                }
                                return super.nextScheduledPayload();
                            }
                        });
        long due = set(0);
        pass(30_000);
        group.onLeader().propose(OTHER).join();
        pass(100);
        assertThat(calls).hasValueLessThan(10);
        fails.set(false);
        pass(11_000);
        assertRang(1, due, 42_000);
        assertThat(logged.all()).singleElement().asString().contains("threw");
    }

    @Test
    @Tag("slow")
    void backlogDrainsBesideOrdinaryWrites() {
        open(Alarms::new);
        long due = group.onLeader().propose(Alarms.set(100, 100_000)).join().asLong();
        for (int i = 0; i < 100; i++) {
            group.onLeader().propose(OTHER).join();
            pass(100);
        }
        assertRang(100_000 / Alarms.ALARMS_PER_COMMAND, due, 10_000);
        assertThat(logged.all()).isEmpty();
    }

    @Test
    void slowMethodGetsLittleOfTheApplyThreadAndMissesNoDeadline() {
        Consumer<Duration> sleeper = cluster.sleeper();
        AtomicInteger calls = new AtomicInteger();
        open(
                () ->
                        new Alarms() {
                            @Override
                            public ScheduledCommand<Payload> nextScheduledPayload() {
                                calls.incrementAndGet();
                                sleeper.accept(Duration.ofMillis(10));
                                return super.nextScheduledPayload();
                            }
                        });
        long start = group.onLeader().logTimeMillis();
        for (int i = 0; i < 300; i++) {
            set(1_000_000);
        }
        long elapsed = group.onLeader().logTimeMillis() - start;
        assertThat((long) calls.get()).isLessThan(5 + elapsed / 190);
        long due = set(500);
        pass(1_000);
        assertRang(1, due, 30);
    }

    @ParameterizedTest
    @ValueSource(longs = {Long.MAX_VALUE, Long.MAX_VALUE / 1000, 20_000_000_000_000L})
    void farDeadlineCausesNoWork(long due) {
        AtomicInteger calls = new AtomicInteger();
        open(() -> fixed(due, calls));
        pass(5_000);
        cluster.skip(MONTH);
        assertThat(state().rings).isZero();
        assertThat(calls).hasValueLessThan(5);
    }

    @Test
    void earliestPossibleDeadlineOfTheInitialStateRunsAtOnce() {
        open(() -> fixed(Long.MIN_VALUE, new AtomicInteger()));
        pass(1_000);
        assertThat(state().rings).isOne();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 2})
    void testSkipsToADeadlineAMonthAway(long sleepAfterSeconds) {
        cluster.options(
                RaftOptions.defaults()
                        .with()
                        .sleepAfter(Duration.ofSeconds(sleepAfterSeconds))
                        .build());
        open(Alarms::new);
        long first = set(MONTH.toMillis());
        long second = set(12 * MONTH.toMillis());
        assertThat(group.skipToNextDeadline()).isEqualTo(first);
        assertRang(1, first, 20);
        assertThat(group.skipToNextDeadline()).isEqualTo(second);
        assertRang(2, second, 20);
        assertThatThrownBy(group::skipToNextDeadline).hasMessageContaining("no scheduled command");
    }

    private static Alarms slow(Consumer<Duration> sleeper, long millis) {
        return new Alarms() {
            @Override
            public Payload apply(Command command) {
                sleeper.accept(Duration.ofMillis(millis));
                return super.apply(command);
            }
        };
    }

    private static Alarms fixed(long due, AtomicInteger calls) {
        return new Alarms() {
            @Override
            public ScheduledCommand<Payload> nextScheduledPayload() {
                calls.incrementAndGet();
                return rings > 0 ? null : ScheduledCommand.at(due, Payload.of("ring " + due));
            }
        };
    }

    private void open(Supplier<Alarms> machine) {
        group = cluster.open("alarms", machine);
        group.onLeader().awaitReady().join();
    }

    private long set(long delayMillis) {
        return group.onLeader().propose(Alarms.set(delayMillis, 1)).join().asLong();
    }

    private void pass(long millis) {
        cluster.pass(Duration.ofMillis(millis));
    }

    private long lastIndex() {
        return group.onLeader().status().lastIndex();
    }

    private String follower() {
        String leader = group.leader();
        return cluster.nodes().stream().filter(n -> !n.equals(leader)).findFirst().orElseThrow();
    }

    private void lead(String node) {
        group.onLeader().transferLeadership(NodeId.of(node)).join();
        assertThat(group.leader()).isEqualTo(node);
    }

    /** Returns one of the state machines, once they all agree. */
    private Alarms state() {
        Map<Long, Alarms> byRings = new HashMap<>();
        group.assertSameState(
                machine -> {
                    byRings.put(machine.rings, machine);
                    return machine.rings;
                });
        return byRings.values().iterator().next();
    }

    private void assertRang(long times, long due, long maxDelayMillis) {
        Alarms state = state();
        assertThat(state.rings).isEqualTo(times);
        assertThat(state.lastRingMillis - due).isBetween(0L, maxDelayMillis);
    }
}
