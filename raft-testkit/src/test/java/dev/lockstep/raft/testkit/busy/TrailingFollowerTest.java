package dev.lockstep.raft.testkit.busy;

import static dev.lockstep.raft.testkit.busy.BusyCluster.GROUPS;
import static dev.lockstep.raft.testkit.busy.BusyCluster.LATENCY_NANOS;
import static dev.lockstep.raft.testkit.busy.BusyCluster.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.testkit.busy.BusyCluster.Client;
import dev.lockstep.raft.testkit.busy.BusyCluster.Metrics;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A crowded leader defers its appends to host 2, which no commit needs. Times are simulated. */
@Tag("slow")
class TrailingFollowerTest {
    private static final long DEFERRAL_NANOS = 100 * MILLI;

    /** One round trip to the slower follower, with its sync. */
    private static final long ROUND_TRIP_NANOS = 4 * LATENCY_NANOS;

    private BusyCluster cluster;
    private int coreLoops = 1;
    private long delayNanos = 3 * MILLI;

    private void startUnderLoad(long heartbeatMillis, Metrics metrics) throws IOException {
        Duration heartbeat = Duration.ofMillis(heartbeatMillis);
        RaftOptions options =
                RaftOptions.defaults()
                        .with()
                        .electionTimeout(heartbeat.multipliedBy(4))
                        .heartbeatInterval(heartbeat)
                        .build();
        cluster = new BusyCluster(options, true, metrics, coreLoops);
        cluster.network.slow(cluster.node(2), cluster.node(0), delayNanos);
        cluster.loadLeaders(heartbeat.toNanos());
    }

    @AfterEach
    void verifyHistories() {
        cluster.clients.forEach(Client::verifyHistory);
    }

    @ParameterizedTest
    @CsvSource({"100, ON, 8", "400, OFF, 1"})
    void slowerFollowerGetsFewerAppendsAndLagsBriefly(
            long heartbeatMillis, Metrics metrics, int loops) throws IOException {
        coreLoops = loops;
        // One host's responses to a round spread over 3.5 ms. Host 2 must be later in every group.
        delayNanos = 5 * MILLI;
        startUnderLoad(heartbeatMillis, metrics);
        for (int i = 0; i < 4; i++) {
            long committed = cluster.hosts.get(0).groups.get(0).status().commit();
            cluster.loadLeaders(DEFERRAL_NANOS + ROUND_TRIP_NANOS);
            assertThat(cluster.hosts.get(2).groups.get(0).status().lastIndex())
                    .isGreaterThanOrEqualTo(committed);
        }
        cluster.awaitConvergence(2 * heartbeatMillis * MILLI);

        assertThat(cluster.hosts.get(2).acknowledgements)
                .isLessThan(cluster.hosts.get(1).acknowledgements / 2);
        assertAllSucceeded(ROUND_TRIP_NANOS);
    }

    @ParameterizedTest
    @CsvSource({"100, OFF", "400, ON"})
    void writesContinueWhileTheFasterFollowerIsPaused(long heartbeatMillis, Metrics metrics)
            throws IOException {
        startUnderLoad(heartbeatMillis, metrics);
        cluster.hosts.get(1).pause();
        cluster.loadLeaders(1);
        cluster.time.runFor(3 * ROUND_TRIP_NANOS);
        assertAllSucceeded(3 * ROUND_TRIP_NANOS);

        cluster.clients.forEach(client -> client.slowestNanos = 0);
        cluster.loadLeaders(5 * DEFERRAL_NANOS);
        cluster.time.runFor(ROUND_TRIP_NANOS);
        assertAllSucceeded(ROUND_TRIP_NANOS);
        cluster.hosts.get(1).resume();
        cluster.awaitConvergence(10 * heartbeatMillis * MILLI);
    }

    @Test
    void readsAtTheSlowerFollowerDoNotWaitForTheDeferral() throws IOException {
        startUnderLoad(100, Metrics.OFF);
        for (Client client : cluster.clients) {
            client.read(cluster.hosts.get(2));
            cluster.loadLeaders(1);
        }
        cluster.awaitConvergence(2 * DEFERRAL_NANOS);

        assertThat(cluster.clients).allMatch(client -> client.reads == 1);
        assertAllSucceeded(2 * ROUND_TRIP_NANOS);
    }

    @Test
    void acknowledgedWritesSurviveTheLossOfTheLeader() throws IOException {
        startUnderLoad(100, Metrics.ON);
        long elections = cluster.safety.elections();
        while (cluster.hosts.get(2).groups.get(0).status().lastIndex() + 2
                > cluster.hosts.get(0).groups.get(0).status().commit()) {
            assertThat(cluster.clients.get(0).writes).isLessThan(100);
            cluster.loadLeaders(1);
        }
        cluster.hosts.get(0).losePower();
        cluster.load(1_200 * MILLI);
        assertThat(cluster.safety.elections()).isGreaterThanOrEqualTo(elections + GROUPS);

        cluster.hosts.get(0).boot();
        cluster.awaitConvergence(3_000 * MILLI);
    }

    private void assertAllSucceeded(long withinNanos) {
        for (Client client : cluster.clients) {
            assertThat(client.acknowledgedWrites()).isEqualTo(client.writes);
            assertThat(client.slowestNanos).as("latency of %s", client).isLessThan(withinNanos);
        }
    }
}
