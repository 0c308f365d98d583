package dev.lockstep.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.ILoggingEvent;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads the log as an operator does. {@code monitoring.md} shows the same story. */
@Isolated
class HostLogTest {
    private static final Duration SETTLE = Duration.ofSeconds(4);

    @AutoClose private final LoggedLines log = new LoggedLines("dev.lockstep.raft");
    private int read;

    private static final class Empty implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    /** Returns one host's lines since the last call, each after its level. */
    private List<String> next(String node) {
        List<ILoggingEvent> all = log.all();
        Pattern ofNode = Pattern.compile("^%1$s: | on %1$s: |node %1$s\\b".formatted(node));
        List<String> lines =
                all.subList(read, all.size()).stream()
                        .filter(line -> ofNode.matcher(line.getFormattedMessage()).find())
                        .map(line -> line.getLevel() + " " + line.getFormattedMessage())
                        .toList();
        read = all.size();
        return lines;
    }

    private static void assertLines(List<String> lines, String... patterns) {
        assertThat(String.join("\n", lines)).matches(String.join("\n", patterns));
    }

    private static void lead(RaftCluster cluster, ReplicatedGroup<?> group, String node) {
        if (!group.leader().equals(node)) {
            cluster.join(group.onLeader().transferLeadership(NodeId.of(node)));
        }
        cluster.pass(SETTLE);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void oneHostsLogTellsOfStartFailoverLostQuorumRecoveryAndShutdown(long seed) {
        try (RaftCluster cluster = RaftCluster.simulated(3, seed)) {
            ReplicatedGroup<Empty> group = cluster.open("g", Empty::new);
            cluster.pass(SETTLE);
            assertLines(
                    next("n3"),
                    "INFO Lockstep "
                            + RaftHost.libraryVersion()
                            + " has started: cluster \\S+, node n3, .+, address .+",
                    "INFO g on n3: committed membership at index 0: voters .+",
                    "INFO g on n3: n\\d( \\(this host\\))? is the leader in term \\d+");
            lead(cluster, group, "n2");
            next("n3");

            lead(cluster, group, "n1");
            assertLines(
                    next("n3"),
                    "INFO g on n3: lost the leader n2, because it transferred leadership",
                    "INFO g on n3: n1 is the leader in term \\d+.*");

            cluster.stop("n1");
            cluster.pass(SETTLE);
            assertLines(
                    next("n3"),
                    "INFO n3: n1 is shutting down",
                    "INFO g on n3: lost the leader n1, because it is shutting down",
                    "INFO g on n3: n.+ is the leader in term \\d+.*");
            cluster.start("n1");
            cluster.pass(SETTLE);
            lead(cluster, group, "n1");
            next("n3");

            cluster.isolate("n1");
            cluster.pass(SETTLE);
            assertLines(
                    next("n3").stream().filter(line -> !line.contains("waking")).toList(),
                    "INFO g on n3: lost the leader n1, because (it was silent for .+|.+ of silence)",
                    "INFO g on n3: n.+ is the leader in term \\d+.*");
            cluster.heal();
            cluster.pass(SETTLE);
            lead(cluster, group, "n1");
            assertThat(log.warnings()).isEmpty();
            next("n3");

            cluster.kill("n1");
            cluster.kill("n2");
            cluster.pass(Duration.ofMinutes(5));
            assertLines(
                    next("n3"),
                    "INFO g on n3: lost the leader n1, because .+",
                    "WARN g on n3: no quorum, because \\[n1, n2] of the voters \\[n1, n2, n3] do not"
                            + " respond\\. .+");

            cluster.start("n2");
            cluster.pass(SETTLE);
            assertLines(
                    next("n3"),
                    "INFO g on n3: the quorum is back, and n.+ is the leader in term \\d+, after 5"
                            + " min without one");

            cluster.stop("n3");
            assertThat(next("n3")).last().asString().startsWith("INFO Lockstep has stopped: ");
            assertThat(log.warnings()).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void rollingRestartAndBriefLossOfTheQuorumLogNoWarning(long seed) {
        try (RaftCluster cluster = RaftCluster.simulated(3, seed)) {
            ReplicatedGroup<Empty> group = cluster.open("g", Empty::new);
            for (String node : cluster.nodes()) {
                cluster.join(group.onLeader().propose(Payload.EMPTY));
                cluster.stop(node);
                cluster.pass(Duration.ofMinutes(1));
                cluster.start(node);
                cluster.pass(SETTLE);
            }
            cluster.isolate("n1");
            cluster.isolate("n2");
            cluster.pass(Duration.ofSeconds(3));
            cluster.heal();
            cluster.pass(Duration.ofMinutes(1));
        }

        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void onlyTheMinorityOfAPartitionWarnsAndNamesTheOthers() {
        try (RaftCluster cluster = RaftCluster.simulated(5, 1)) {
            ReplicatedGroup<Empty> group = cluster.open("g", Empty::new);
            lead(cluster, group, "n1");

            cluster.isolate("n1", "n2");
            cluster.pass(Duration.ofMinutes(1));

            assertThat(log.warnings())
                    .hasSize(2)
                    .allMatch(line -> line.contains("no quorum, because [n3, n4, n5] of"));
            assertThat(next("n1"))
                    .contains(
                            "INFO g on n1: this host stopped leading, because too few voters"
                                    + " responded to it");
        }
    }

    @Test
    void startThatWaitsForItsPeersWarnsOnce() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            var leader = cluster.host("n1").open("g", new Empty()).awaitLeader();
            cluster.pass(Duration.ofSeconds(4));
            assertThat(log.warnings()).isEmpty();
            cluster.pass(Duration.ofMinutes(1));
            assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains("FOUNDING_WAITS", "waits for [n2, n3]");

            cluster.host("n2").open("g", new Empty());
            cluster.pass(Duration.ofSeconds(2));
            cluster.host("n3").open("g", new Empty());
            cluster.join(leader);
            assertThat(log.warnings()).hasSize(1);
        }
    }

    @Test
    void replicaThatIsNotAMemberWarnsOnlyIfACallWaitsForItsLeader() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            String added = cluster.add();
            List<NodeId> voters = Stream.of("n1", "n2", "n3").map(NodeId::of).toList();
            for (String group : List.of("awaited", "idle")) {
                voters.forEach(node -> cluster.host(node.value()).open(group, voters, new Empty()));
            }
            cluster.pass(SETTLE);

            cluster.host(added).open("idle", voters, new Empty());
            var unused = cluster.host(added).open("awaited", voters, new Empty()).awaitLeader();
            cluster.pass(Duration.ofMinutes(1));

            assertThat(log.warnings())
                    .filteredOn(line -> line.contains("no leader"))
                    .singleElement()
                    .asString()
                    .startsWith("awaited on " + added)
                    .contains("is not a member");
        }
    }

    @Test
    @Tag("slow")
    void realHostLogsItsStartOnce() {
        try (RaftCluster cluster = RaftCluster.real(1)) {
            cluster.open("g", Empty::new);
            cluster.waitUntil("the start line", () -> !linesWith(" has started: ").isEmpty());
            assertThat(linesWith(" has started: "))
                    .singleElement()
                    .asString()
                    .matches("Lockstep .+, node n1, directory .+, address \\S+:\\d+");
        }
    }

    private List<String> linesWith(String text) {
        return log.messages().stream().filter(line -> line.contains(text)).toList();
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, false"})
    void quiescenceDoesNotCountAsSilence(boolean quiescent, boolean kills) {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            cluster.options(
                    RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(10)).build());
            ReplicatedGroup<Empty> group = cluster.open("g", Empty::new);
            lead(cluster, group, "n1");
            cluster.pass(Duration.ofMinutes(10));
            if (!quiescent) {
                cluster.join(group.onLeader().propose(Payload.EMPTY));
                cluster.pass(SETTLE);
            }
            if (kills) {
                cluster.kill("n1");
            } else {
                cluster.isolate("n1");
            }
            cluster.pass(Duration.ofSeconds(10));

            String cause =
                    quiescent
                            ? "the connection to it was lost|it fell silent while .+ quiescent"
                            : "it was silent for \\d+ ms|.+, after \\d+ ms of silence";
            assertThat(linesWith("lost the leader n1"))
                    .isNotEmpty()
                    .allMatch(line -> line.matches(".+ because (" + cause + ")"));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    0 | connected to \\[n2, n3]: check that the group is open there[^.]+
                    1 | connected to \\[n3]: [^.]+\\. Start the others, .+
                    2 | ms\\. Start those hosts, or repair the network to them
                    """)
    void onlyHostsWithoutAConnectionAreToBeStarted(int killed, String remedy) {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            ReplicatedGroup<Empty> group = cluster.open("g", Empty::new);
            lead(cluster, group, "n1");
            List<String> others = List.of("n2", "n3");
            others.subList(killed, 2).forEach(node -> group.on(node).close());
            others.subList(0, killed).forEach(cluster::kill);
            cluster.pass(Duration.ofMinutes(1));

            assertThat(linesWith("no quorum")).singleElement().asString().matches(".+" + remedy);
        }
    }

    @Test
    void groupsThatWaitForTheSameHostShareALine() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            for (int i = 0; i < 100; i++) {
                cluster.host("n1").open("g" + i, new Empty());
                cluster.host("n2").open("g" + i, new Empty());
            }
            cluster.host("n1")
                    .open("other", List.of(NodeId.of("n1"), NodeId.of("n2")), new Empty());
            cluster.pass(Duration.ofMinutes(1));

            assertThat(linesWith("on n1: the first start waits for [n3]"))
                    .hasSizeLessThan(20)
                    .anyMatch(line -> line.contains("more groups"));
            assertThat(linesWith("on n1: the first start waits for [n2]")).hasSize(1);
        }
    }

    @Test
    void hostWithManyGroupsSummarizes() {
        int groups = 200;
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            IntStream.range(0, groups).forEach(each -> cluster.open("g" + each, Empty::new));
            cluster.pass(SETTLE);
            assertThat(log.warnings()).isEmpty();
            next("n3");

            cluster.kill("n1");
            cluster.kill("n2");
            cluster.pass(Duration.ofMinutes(5));

            List<String> lines = next("n3");
            assertThat(lines).hasSizeLessThan(groups / 2);
            assertThat(
                            lines.stream()
                                    .filter(line -> line.contains("no quorum, because [n1, n2]"))
                                    .map(line -> line.split(" ", 3)[1])
                                    .mapToInt(
                                            word ->
                                                    word.startsWith("g")
                                                            ? 1
                                                            : Integer.parseInt(word))
                                    .sum())
                    .isEqualTo(groups);
        }
    }
}
