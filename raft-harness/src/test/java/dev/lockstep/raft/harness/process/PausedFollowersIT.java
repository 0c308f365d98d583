package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.Outcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Pauses followers, and in some tests kills the leader meanwhile.
 *
 * <p>With one follower paused, writes must not slow down, and the lagging follower must not be
 * elected. With both paused, the leader must serve no requests.
 */
@Timeout(value = 4, unit = TimeUnit.MINUTES)
@Tag("long")
class PausedFollowersIT {
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(20);
    private static final long WRITES = 50;
    private static final int ROUNDS = 2;
    private static final int LARGE_BYTES = 512 * 1024;
    private static final int LARGE_WRITES = 1_000;
    private static final long MOST_KEPT_BYTES = 384L * 1024 * 1024;
    private static final int TIMED_WRITES = 200;
    private static final long TIMED_NANOS =
            ScriptedCluster.ELECTION_TIMEOUT.multipliedBy(3).toNanos();
    private static final long SLOWER = 10;
    private static final long MOST_MORE_NANOS = Duration.ofMillis(50).toNanos();

    @RegisterExtension private final ClusterExtension extension = new ClusterExtension();

    @Test
    @SuppressWarnings("try") // a pause does its work by being there
    void leaderWithPausedFollowersCompletesNoReadOrWrite() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            ScriptedNode leader = cluster.awaitLeader();
            List<ScriptedNode> followers = cluster.others(leader);
            try (RespClient reader = RespClient.connect(leader.redisPort(), REPLY_TIMEOUT);
                    ActiveFault first = followers.get(0).pause();
                    ActiveFault second = followers.get(1).pause()) {
                reader.send("GET", "any");
                reader.flush();
                Outcome<String> outcome = load.write(leader, "lonely");
                assertThat(outcome).isNotInstanceOf(Outcome.Done.class);
                leader.kill();
                assertThatThrownBy(reader::receive).isInstanceOf(IOException.class);
            }
            load.awaitProgress(followers, WRITES);
            cluster.start(leader);
            finish(cluster, load);
        }
    }

    @Test
    void laggingFollowerIsNotElected() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            for (int round = 0; round < ROUNDS; round++) {
                ScriptedNode leader = cluster.awaitLeader();
                ScriptedNode lagging = cluster.others(leader).get(round % 2);
                try (ActiveFault pause = lagging.pause()) {
                    load.awaitProgress(cluster.others(lagging), WRITES);
                    // When it resumes, it hears no leader and its election timeout has long
                    // expired.
                    pause.awaitLength(ScriptedCluster.ELECTION_TIMEOUT.multipliedBy(2));
                    leader.kill();
                }
                load.awaitProgress(cluster.others(leader), WRITES);
                cluster.start(leader);
                cluster.awaitCaughtUp(leader);
            }
            finish(cluster, load);
        }
    }

    /** Twice its heap is written meanwhile, and more than its log may keep. */
    @Test
    void pausedFollowerDoesNotExhaustLeaderMemoryOrDisk() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        ScriptedNode leader = cluster.awaitLeader();
        ScriptedNode still = cluster.others(leader).get(0);
        String large = "x".repeat(LARGE_BYTES);
        try (ActiveFault pause = still.pause();
                NodeClient client = leader.client()) {
            for (int i = 0; i < LARGE_WRITES; i++) {
                assertThat(client.run(jedis -> jedis.set("large", large)))
                        .isInstanceOf(Outcome.Done.class);
            }
            Await.until(
                    () -> leader + " keeps " + bytesIn(leader.data()) + " bytes",
                    () -> bytesIn(leader.data()) < MOST_KEPT_BYTES);
            assertThat(pause).isNotNull();
        }
        cluster.awaitCaughtUp(still);
        ScriptedCluster.awaitEqual(cluster.nodes());
        assertThat(cluster.awaitLeader()).isEqualTo(leader);
    }

    /**
     * Compares medians, with a wide margin, since the machine may be busier in one half than in the
     * other. A write that waited for the follower would take as long as the pause.
     */
    @Test
    void pausedFollowerDoesNotSlowWrites() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        ScriptedNode leader = cluster.awaitLeader();
        try (NodeClient client = leader.client()) {
            long before = medianWriteNanos(client);
            try (ActiveFault pause = cluster.others(leader).get(0).pause()) {
                long meanwhile = medianWriteNanos(client);
                assertThat(meanwhile).isLessThan(SLOWER * before + MOST_MORE_NANOS);
                assertThat(pause).isNotNull();
            }
        }
        assertThat(cluster.awaitLeader()).isEqualTo(leader);
    }

    /** Runs past the peer timeout, so that the time after the disconnect is measured too. */
    private static long medianWriteNanos(NodeClient client) {
        long beginNanos = System.nanoTime();
        List<Long> taken = new ArrayList<>();
        long nowNanos = beginNanos;
        while (taken.size() < TIMED_WRITES || nowNanos - beginNanos < TIMED_NANOS) {
            assertThat(client.run(jedis -> jedis.set("timed", "x")))
                    .isInstanceOf(Outcome.Done.class);
            long endNanos = System.nanoTime();
            taken.add(endNanos - nowNanos);
            nowNanos = endNanos;
        }
        Collections.sort(taken);
        return taken.get(taken.size() / 2);
    }

    private static long bytesIn(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        } catch (IOException | UncheckedIOException e) {
            return Long.MAX_VALUE; // a file was deleted just now
        }
    }

    private static void finish(ScriptedCluster cluster, RecordedLoad load) throws Exception {
        load.awaitProgress(cluster.nodes(), WRITES);
        load.check(cluster.nodes());
    }
}
