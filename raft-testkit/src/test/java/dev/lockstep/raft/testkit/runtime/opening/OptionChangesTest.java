package dev.lockstep.raft.testkit.runtime.opening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.EffectiveOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import dev.lockstep.raft.testkit.machines.Counter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OptionChangesTest {
    private static final Payload ONE = Payload.of(1);
    private static final RaftOptions LEASES =
            RaftOptions.defaults().with().leaseReads(true).build();

    private RaftCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
    }

    private ReplicatedGroup<Counter> start(RaftOptions options, long seed) {
        cluster = RaftCluster.simulated(3, seed).options(options);
        ReplicatedGroup<Counter> group = cluster.open("g", Counter::new);
        group.onLeader().propose(ONE).join();
        return group;
    }

    private void setOnAll(String key, String value) {
        cluster.nodes()
                .forEach(node -> cluster.host(node).changeOptions(Map.of(key, value), List.of()));
    }

    private List<String> others(String node) {
        return cluster.nodes().stream().filter(other -> !other.equals(node)).toList();
    }

    private boolean anyLeads(ReplicatedGroup<Counter> group, List<String> nodes) {
        return nodes.stream().anyMatch(node -> group.on(node).status().role() == Role.LEADER);
    }

    @ParameterizedTest
    @CsvSource({
        "clock-drift-ppm, 0, outlast",
        "election-timeout, 1m, every later start",
        "election-timeout, 200ms, at most a third",
        "groups.g.sleep-after, 1s, at least twice",
        "max-sessions, 5, cannot change at run time",
        "election-timout, 2s, not an option",
        "proposal-timeout, 5, without a unit",
        "groups.g.memory-bytes, 8MiB, for the host",
        "memory-bytes, 4TiB, larger heap",
        "memory-bytes, 1KiB, at least 1 MiB"
    })
    void refusedChangeChangesNothing(String key, String value, String reason) {
        var host = cluster(LEASES).host("n1");
        EffectiveOptions before = host.options();
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () ->
                                host.changeOptions(
                                        Map.of("snapshot-entries", "7", key, value), List.of()))
                .withMessageContainingAll(reason, "No option was changed");
        assertThat(host.options().values()).isEqualTo(before.values());
        assertThat(host.options().changed()).isEmpty();
    }

    private RaftCluster cluster(RaftOptions options) {
        start(options, 1);
        return cluster;
    }

    @Test
    void idleGroupQuiescesWhenSleepAfterIsSetAtRunTime() {
        ReplicatedGroup<Counter> group = start(RaftOptions.defaults(), 1);
        Set<String> quiescent = new HashSet<>();
        for (String node : cluster.nodes()) {
            group.on(node)
                    .addListener(
                            new RaftListener() {
                                @Override
                                public void sleeps(GroupId id, boolean asleep) {
                                    if (asleep) {
                                        quiescent.add(node);
                                    }
                                }
                            });
        }
        cluster.pass(Duration.ofSeconds(5));
        setOnAll("sleep-after", "2s");
        cluster.pass(Duration.ofSeconds(3));
        assertThat(quiescent).hasSize(3);
    }

    @Test
    void changesThatWouldStartElectionsOrEnableLeasesAreRefused() {
        var host =
                cluster(RaftOptions.defaults().with().sleepAfter(Duration.ofMinutes(5)).build())
                        .host("n1");
        Map.of(
                        "raise election-timeout on all hosts first",
                                Map.of("election-timeout", "30s", "heartbeat-interval", "3s"),
                        "lower heartbeat-interval on all hosts first",
                                Map.of("election-timeout", "100ms", "heartbeat-interval", "10ms"),
                        "failure detector", Map.of("groups.g.election-timeout", "2s"),
                        "only in the configuration", Map.of("lease-reads", "true"))
                .forEach(
                        (reason, change) ->
                                assertThatIllegalArgumentException()
                                        .isThrownBy(() -> host.changeOptions(change, List.of()))
                                        .withMessageContaining(reason));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "groups.g."})
    void followerThatRestartsWithoutTheRaisedTimeoutsKeepsItsLeader(String prefix) {
        ReplicatedGroup<Counter> group = start(RaftOptions.defaults(), 1);
        String leader = group.leader();
        setOnAll(prefix + "election-timeout", "15s");
        setOnAll(prefix + "heartbeat-interval", "5s");
        cluster.pass(Duration.ofSeconds(1));
        cluster.stop(others(leader).get(0));
        cluster.start(others(leader).get(0));
        assertKeepsLeading(group, leader);
    }

    @Test
    void leaderThatRestartedWithoutTheLoweredTimeoutsKeepsItsFollowers() {
        ReplicatedGroup<Counter> group =
                start(
                        RaftOptions.defaults()
                                .with()
                                .electionTimeout(Duration.ofSeconds(30))
                                .build(),
                        1);
        setOnAll("heartbeat-interval", "100ms");
        setOnAll("election-timeout", "1s");
        String restarted = others(group.leader()).get(0);
        cluster.stop(restarted);
        cluster.start(restarted);
        cluster.pass(Duration.ofSeconds(2));
        group.onLeader().transferLeadership(NodeId.of(restarted)).join();
        assertKeepsLeading(group, restarted);
    }

    private void assertKeepsLeading(ReplicatedGroup<Counter> group, String leader) {
        cluster.pass(Duration.ofSeconds(1));
        for (int i = 0; i < 60; i++) {
            cluster.pass(Duration.ofMillis(200));
            assertThat(group.on(leader).status().role()).isEqualTo(Role.LEADER);
            for (String follower : others(leader)) {
                assertThat(group.on(follower).status().role()).isEqualTo(Role.FOLLOWER);
            }
        }
    }

    @Test
    void runningTimersFollowTheElectionTimeout() {
        ReplicatedGroup<Counter> group = start(RaftOptions.defaults(), 1);
        String leader = group.leader();
        setOnAll("election-timeout", "1h");
        cluster.isolate(leader);
        cluster.pass(Duration.ofSeconds(20));
        assertThat(anyLeads(group, List.of(leader))).isTrue();

        setOnAll("election-timeout", "500ms");
        cluster.pass(Duration.ofSeconds(5));
        assertThat(anyLeads(group, List.of(leader))).isFalse();
        assertThat(anyLeads(group, others(leader))).isTrue();
        cluster.heal();
    }

    @Test
    void promiseOutlastsALoweredElectionTimeout() {
        ReplicatedGroup<Counter> group = start(LEASES, 1);
        setOnAll("election-timeout", "10s");
        cluster.pass(Duration.ofSeconds(1));
        String leader = group.leader();
        cluster.isolate(leader);
        for (String node : others(leader)) {
            cluster.host(node)
                    .changeOptions(
                            Map.of("election-timeout", "300ms", "lease-reads", "false"), List.of());
        }
        cluster.pass(Duration.ofSeconds(8));
        assertThat(group.on(leader).read(ONE, ReadLevel.LEASE).join()).isEqualTo(ONE);
        assertThat(anyLeads(group, others(leader))).isFalse();
        cluster.pass(Duration.ofSeconds(5));
        assertThat(anyLeads(group, others(leader))).isTrue();
        cluster.heal();
    }

    @Test
    void changesReachOpenAndLaterGroupsUntilARestart() {
        ReplicatedGroup<Counter> group = start(RaftOptions.defaults(), 1);
        setOnAll("snapshot-entries", "5");
        setOnAll("groups.exempt.snapshot-entries", "0");
        ReplicatedGroup<Counter> later = cluster.open("later", Counter::new);
        ReplicatedGroup<Counter> exempt = cluster.open("exempt", Counter::new);
        for (int i = 0; i < 10; i++) {
            List.of(group, later, exempt).forEach(each -> each.onLeader().propose(ONE).join());
        }
        cluster.pass(Duration.ofSeconds(2));
        assertThat(group.on("n1").status().snapshot()).isPositive();
        assertThat(later.on("n1").status().snapshot()).isPositive();
        assertThat(exempt.on("n1").status().snapshot()).isZero();

        cluster.stop("n1");
        cluster.start("n1");
        assertThat(cluster.host("n1").options().values()).containsEntry("snapshot-entries", "0");
    }

    @Test
    void budgetBelowCurrentUseLosesNoAcceptedProposal() {
        ReplicatedGroup<Counter> group = start(RaftOptions.defaults(), 1);
        RaftGroup leader = group.onLeader();
        RaftHost follower = cluster.host(others(group.leader()).get(0));
        long count = 1;
        for (; count <= 8; count++) {
            var unused = leader.propose(Payload.wrap(new byte[200_000]));
        }
        cluster.waitUntil("the follower holds them", () -> follower.memory().usedBytes() > 1 << 20);
        CompletableFuture<Payload> inFlight = leader.propose(ONE);
        assertThat(follower.memory().usedBytes()).isGreaterThan(1 << 20);
        setOnAll("memory-bytes", "1MiB");
        assertThat(inFlight.join().asLong()).isEqualTo(count + 1);
        cluster.pass(Duration.ofSeconds(1));
        for (String node : cluster.nodes()) {
            assertThat(cluster.host(node).memory().usedBytes()).isLessThan(1 << 20);
        }
        assertThat(leader.propose(ONE).join().asLong()).isEqualTo(count + 2);
    }

    /** A counter is linearizable if no result repeats and no call sees less than an earlier one. */
    @ParameterizedTest
    @Tag("slow")
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void leaseReadsStayLinearizableUnderRandomChangesAndFaults(long seed) {
        ReplicatedGroup<Counter> group = start(LEASES, seed);
        SplittableRandom random = new SplittableRandom(seed);
        List<List<String>> choices =
                List.of(
                        List.of("election-timeout", "300ms", "1s", "5s"),
                        List.of("groups.g.election-timeout", "300ms", "1s", "5s"),
                        List.of("heartbeat-interval", "20ms", "50ms", "100ms"),
                        List.of("lease-reads", "true", "true", "false"),
                        List.of("election-priority", "10", "100", "100"),
                        List.of("proposal-timeout", "500ms", "3s", "10s"),
                        List.of("snapshot-entries", "0", "10", "50"),
                        List.of("memory-bytes", "1MiB", "4MiB", "auto"));
        AtomicLong seen = new AtomicLong();
        List<Long> written = new ArrayList<>();
        List<Long> staleBy = new ArrayList<>();
        for (int step = 0; step < 1500; step++) {
            String node = cluster.nodes().get(random.nextInt(3));
            int action = random.nextInt(100);
            if (action < 20) {
                List<String> choice = choices.get(random.nextInt(choices.size()));
                cluster.host(node)
                        .changeOptions(
                                Map.of(choice.get(0), choice.get(1 + random.nextInt(3))),
                                List.of());
            } else if (action < 22) {
                cluster.heal();
                cluster.isolate(node);
            } else if (action < 24) {
                cluster.heal();
            } else if (action < 25) {
                cluster.kill(node);
                cluster.start(node);
            }
            long floor = seen.get();
            var unusedWrite =
                    group.on(node)
                            .propose(ONE)
                            .thenAccept(
                                    result -> {
                                        written.add(result.asLong());
                                        staleBy.add(floor + 1 - result.asLong());
                                        seen.accumulateAndGet(result.asLong(), Math::max);
                                    });
            for (String reader : cluster.nodes()) {
                var unusedRead =
                        group.on(reader)
                                .read(ONE, ReadLevel.LEASE)
                                .thenAccept(
                                        result -> {
                                            staleBy.add(floor - result.asLong());
                                            seen.accumulateAndGet(result.asLong(), Math::max);
                                        });
            }
            cluster.pass(Duration.ofMillis(100));
        }
        cluster.heal();
        cluster.pass(Duration.ofSeconds(30));
        assertThat(written).hasSizeGreaterThan(100).doesNotHaveDuplicates();
        assertThat(staleBy).hasSizeGreaterThan(500).allMatch(missed -> missed <= 0);
        assertThat(group.onLeader().propose(ONE).join().asLong()).isGreaterThan(seen.get());
    }
}
