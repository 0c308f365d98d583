package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.nemesis.Nemeses;
import dev.lockstep.raft.harness.nemesis.Schedule;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three voters and a standby repair their membership under load, with no operator command.
 *
 * <p>The standby is promoted when the leader dies, and a voter that returns with an empty disk is
 * readmitted. The membership must not change when a voter's links flap, or when a voter dies with
 * no standby left.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("long")
class AutopilotIT {
    private static final Duration DEAD_AFTER = Duration.ofSeconds(6);
    private static final Pattern COMMITTED =
            Pattern.compile(" committed membership at index (\\d+)(:.*)");

    private ScriptedCluster cluster;
    private RecordedLoad load;

    /** A configuration as a server logs it. */
    private record Members(String text) {
        List<String> nodes(String role) {
            Matcher list = Pattern.compile("[:,] " + role + " \\[(.*?)]").matcher(text);
            return list.find()
                    ? List.of(list.group(1).replaceAll("/\\w+", "").split(", "))
                    : List.of();
        }

        boolean hasVoter(String node) {
            return nodes("voters").contains(node) && nodes("outgoing voters").isEmpty();
        }
    }

    @Test
    void repairsLastingFailuresOnly(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        Path config =
                Files.write(
                        directory.resolve("server.properties"),
                        List.of(
                                "autopilot.enabled=true",
                                "autopilot.dead-after=" + DEAD_AFTER.toSeconds() + "s",
                                "autopilot.stable-after=3s",
                                "autopilot.standbys=n4",
                                "autopilot.min-voters=3"));
        try (ScriptedCluster started =
                        ScriptedCluster.start(
                                directory.resolve("cluster"),
                                4,
                                new ScriptedCluster.Plan("--config=" + config));
                RecordedLoad running = started.startLoad()) {
            cluster = started;
            load = running;
            awaitMembers(members -> members.nodes("learners").contains("n4"));
            flappingLinksChangeNothing();
            ScriptedNode dead = standbyReplacesDeadLeader();
            List<ScriptedNode> voters = cluster.others(dead);
            ScriptedNode leader = cluster.awaitLeader(voters);
            ScriptedNode follower = voters.get(voters.get(0) == leader ? 1 : 0);
            deadVoterStaysWithoutStandby(follower, leader);
            assertThat(history().values()).allMatch(members -> members.nodes("voters").size() == 3);
            wipedVoterIsReadmitted(follower);

            cluster.start(dead);
            load.awaitProgress(cluster.nodes(), 20);
            assertThat(latest().nodes("learners")).containsExactly(dead.name());
            load.check(cluster.nodes());
        }
    }

    private void flappingLinksChangeNothing() throws Exception {
        Long before = history().lastKey();
        List<String> episodes = new ArrayList<>();
        Schedule.Listener listener =
                new Schedule.Listener() {
                    @Override
                    public void started(String nemesis) {}

                    @Override
                    public void ended(String nemesis, String description) {
                        episodes.add(description);
                    }
                };
        // Only a voter can be replaced, so an episode that hits the standby proves nothing.
        for (int seed = 1; episodes.stream().allMatch(each -> each.contains("of n4")); seed++) {
            new Schedule(Nemeses.parse("flapping-links"), seed, Await.DEFAULT_TIMEOUT)
                    .run(cluster.backend(), Duration.ofSeconds(10), listener);
        }
        load.awaitProgress(cluster.nodes(), 20);
        assertThat(history().tailMap(before, false)).as("changes after %s", episodes).isEmpty();
    }

    private ScriptedNode standbyReplacesDeadLeader() throws Exception {
        ScriptedNode dead = cluster.awaitLeader();
        dead.kill();
        awaitMembers(members -> members.hasVoter("n4") && !members.hasVoter(dead.name()));
        load.awaitProgress(cluster.others(dead), 20);
        return dead;
    }

    private void deadVoterStaysWithoutStandby(ScriptedNode voter, ScriptedNode leader)
            throws Exception {
        Long before = history().lastKey();
        voter.kill();
        long start = System.nanoTime();
        while (System.nanoTime() - start < 2 * DEAD_AFTER.toNanos()) {
            load.awaitProgress(List.of(leader), 20);
        }
        assertThat(history().tailMap(before, false)).isEmpty();
    }

    private void wipedVoterIsReadmitted(ScriptedNode voter) throws Exception {
        Members before = latest();
        voter.wipe();
        cluster.start(voter);
        awaitMembers(members -> !members.equals(before) && members.hasVoter(voter.name()));
        // The new replica gets the lost one's vote only when it has caught up.
        assertThat(history().values())
                .allMatch(
                        members ->
                                members.nodes("voters").size() + members.nodes("joining").size()
                                        >= 3);
        assertThat(latest().nodes("voters")).isEqualTo(before.nodes("voters"));
    }

    private void awaitMembers(Predicate<Members> wanted) throws InterruptedException {
        Await.until(
                () -> "unexpected members: " + history() + cluster.report(),
                () -> wanted.test(latest()));
    }

    private Members latest() {
        var last = history().lastEntry();
        return last == null ? new Members("") : last.getValue();
    }

    /** Reads the configurations from the logs, because polling could miss a short-lived one. */
    private NavigableMap<Long, Members> history() {
        NavigableMap<Long, Members> byIndex = new TreeMap<>();
        cluster.nodes().stream()
                .flatMap(node -> node.log().lines().stream())
                .flatMap(line -> COMMITTED.matcher(line).results())
                .forEach(
                        match ->
                                byIndex.put(
                                        Long.valueOf(match.group(1)), new Members(match.group(2))));
        return byIndex;
    }
}
