package dev.lockstep.raft.testkit.busy;

import static dev.lockstep.raft.testkit.busy.BusyCluster.GROUPS;
import static dev.lockstep.raft.testkit.busy.BusyCluster.LATENCY_NANOS;
import static dev.lockstep.raft.testkit.busy.BusyCluster.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.testkit.busy.BusyCluster.Client;
import dev.lockstep.raft.testkit.busy.BusyCluster.Host;
import dev.lockstep.raft.testkit.busy.BusyCluster.Metrics;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Safety and liveness on crowded core loops. All times are simulated. */
@Tag("slow")
@Isolated
class BusyGroupsTest {
    private static final long HEARTBEAT_NANOS = 100 * MILLI;
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofMillis(400))
                    .heartbeatInterval(Duration.ofNanos(HEARTBEAT_NANOS))
                    .proposalTimeout(Duration.ofSeconds(2))
                    .sleepAfter(Duration.ofSeconds(2))
                    .build();

    /** Allows for the round trips of a request at a follower, but not for a heartbeat interval. */
    private static final long PROMPT_NANOS = 10 * LATENCY_NANOS;

    @AutoClose private final LoggedLines errors = new LoggedLines("dev.lockstep.raft", Level.ERROR);
    private BusyCluster cluster;
    private int quiescent;

    @AfterEach
    void verifyRun() {
        assertThat(errors.all()).as("errors that a loop caught").isEmpty();

        for (Host host : cluster.hosts) {
            assertThat(host.crowdedTurns)
                    .as("crowded turns on %s", host.node)
                    .isGreaterThan(host.turns / 3);
        }
        cluster.clients.forEach(Client::verifyHistory);
    }

    @ParameterizedTest(
            name = "core on the transport loop: {0}, metrics: {1}, loops after restart: {2}")
    @CsvSource({"true, ON, 16", "false, OFF, 1"})
    void historyIsLinearizableThroughPowerLossAndPartition(
            boolean lendsLoop, Metrics metrics, int loopsAfterRestart) throws IOException {
        cluster = new BusyCluster(OPTIONS, lendsLoop, metrics);
        cluster.load(200 * MILLI);
        long elections = cluster.safety.elections();

        cluster.time.runFor(2 * LATENCY_NANOS + 2 * MILLI); // only some writes have committed
        cluster.hosts.get(0).losePower();
        cluster.load(800 * MILLI);
        cluster.hosts.get(0).boot(loopsAfterRestart);
        cluster.load(400 * MILLI);
        completeUnderLoad(2, cluster.transferTo(1));
        cluster.network.partition(
                List.of(cluster.node(1)), List.of(cluster.node(0), cluster.node(2)));
        cluster.load(1_200 * MILLI);
        cluster.network.mendAll();
        cluster.load(400 * MILLI);

        cluster.awaitConvergence(3_000 * MILLI);
        assertThat(cluster.safety.elections()).isGreaterThanOrEqualTo(elections + 2 * GROUPS);
        for (Client client : cluster.clients) {
            assertThat(client.acknowledgedWrites()).isGreaterThan(client.writes / 2);
            assertThat(client.reads).isGreaterThan(5);
        }
    }

    @Test
    void replicasApplyTheLastEntryAndQuiesceWhenTheLoadStops() throws IOException {
        cluster = new BusyCluster(OPTIONS, true, Metrics.ON);
        RaftListener counter =
                new RaftListener() {
                    @Override
                    public void sleeps(GroupId group, boolean isQuiescent) {
                        quiescent += isQuiescent ? 1 : -1;
                    }
                };
        cluster.hosts.forEach(host -> host.groups.forEach(group -> group.addListener(counter)));

        for (int i = 0; i < 2; i++) { // the second load wakes all groups at once
            cluster.load(400 * MILLI);
            assertThat(quiescent).isZero();
            cluster.awaitConvergence(2 * HEARTBEAT_NANOS);
            cluster.time.runFor(OPTIONS.sleepAfter().toNanos() + 5 * HEARTBEAT_NANOS);
            assertThat(quiescent).isEqualTo(3 * GROUPS);
        }
        assertAllSucceeded(cluster.clients, PROMPT_NANOS);
    }

    @Test
    void leadershipMovesToTheSlowerFollowerPromptly() throws IOException {
        cluster = new BusyCluster(OPTIONS, true, Metrics.OFF);
        cluster.load(200 * MILLI);

        completeUnderLoad(2, cluster.transferTo(2));

        assertThat(cluster.hosts.get(2).groups)
                .allMatch(group -> group.status().role() == Role.LEADER);
        cluster.awaitConvergence(2 * HEARTBEAT_NANOS);
        assertAllSucceeded(cluster.clients, 2 * HEARTBEAT_NANOS);
    }

    @Test
    void membershipChangesCompletePromptly() throws IOException {
        cluster = new BusyCluster(OPTIONS, true, Metrics.ON);
        cluster.load(200 * MILLI);

        completeUnderLoad(
                2, group -> group.changeMembers(MembershipChange.builder().demote("n2").build()));
        assertVoters(2);
        // A learner must first keep up for three rounds.
        completeUnderLoad(
                4, group -> group.changeMembers(MembershipChange.builder().promote("n2").build()));
        assertVoters(3);

        cluster.awaitConvergence(2 * HEARTBEAT_NANOS);
        assertAllSucceeded(cluster.clients, PROMPT_NANOS);
    }

    @Test
    void laggingFollowerCatchesUpThroughASmallWindow() throws IOException {
        cluster =
                new BusyCluster(
                        OPTIONS.with().maxInflightMessages(2).maxAppendBytes(512).build(),
                        true,
                        Metrics.OFF);
        cluster.load(200 * MILLI);
        List<RaftGroup> leaders = cluster.hosts.get(0).groups;
        List<RaftGroup> followers = cluster.hosts.get(2).groups;

        cluster.hosts.get(2).losePower();
        cluster.load(800 * MILLI);
        List<Long> missed = leaders.stream().map(group -> group.status().commit()).toList();
        cluster.hosts.get(2).boot();
        cluster.load(800 * MILLI);

        for (int i = 0; i < GROUPS; i++) {
            assertThat(followers.get(i).status().applied()).isGreaterThan(missed.get(i));
        }
        cluster.awaitConvergence(2 * HEARTBEAT_NANOS);
    }

    @Test
    void groupWithoutAQuorumDoesNotDelayTheOthers() throws IOException {
        cluster = new BusyCluster(OPTIONS, true, Metrics.OFF);
        cluster.hosts.get(1).groups.get(0).close();
        cluster.hosts.get(2).groups.get(0).close();

        cluster.load(800 * MILLI);
        cluster.time.runFor(PROMPT_NANOS);

        assertThat(cluster.clients.get(0).acknowledgedWrites()).isZero();
        assertAllSucceeded(cluster.clients.subList(1, GROUPS), PROMPT_NANOS);
    }

    @Test
    void saturatedLoopsKeepTheirLeaders() throws IOException {
        cluster = new BusyCluster(OPTIONS, true, Metrics.ON);
        long elections = cluster.safety.elections();
        cluster.turnNanos = MILLI; // a batch takes longer than the interval between requests

        cluster.load(1_600 * MILLI);

        cluster.awaitConvergence(10 * HEARTBEAT_NANOS);
        assertThat(cluster.safety.elections()).isEqualTo(elections);
        assertAllSucceeded(cluster.clients, 10 * HEARTBEAT_NANOS);
    }

    /** Calls every leader, and requires success within a number of heartbeat intervals. */
    private void completeUnderLoad(int heartbeats, Function<RaftGroup, CompletableFuture<?>> call) {
        List<CompletableFuture<?>> results = cluster.onLeaders(call);
        cluster.load(heartbeats * HEARTBEAT_NANOS);
        results.forEach(result -> assertThat(result).isCompleted());
    }

    private void assertVoters(int count) {
        for (RaftGroup group : cluster.hosts.get(2).groups) {
            assertThat(group.members().membership().voters()).hasSize(count);
        }
    }

    private static void assertAllSucceeded(List<Client> clients, long withinNanos) {
        for (Client client : clients) {
            assertThat(client.failures).as("failures of %s", client).isZero();
            assertThat(client.acknowledgedWrites())
                    .as("writes of %s", client)
                    .isEqualTo(client.writes);
            assertThat(client.slowestNanos).as("latency of %s", client).isLessThan(withinNanos);
        }
    }
}
