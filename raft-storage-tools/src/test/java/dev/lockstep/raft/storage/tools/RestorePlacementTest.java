package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.storage.tools.Tool.Result;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The group "a" is on n1 and n2, and "b" on n2 and n3. Every host schedules backups. */
@Tag("slow")
class RestorePlacementTest {
    private static final List<String> NODES = List.of("n1", "n2", "n3");

    @TempDir static Path old;
    private static final Map<String, Path> SETS = new TreeMap<>();

    /** A set of n1 from before the last write. */
    private static Path earlier;

    @TempDir Path root;

    @BeforeAll
    static void backUp() throws Exception {
        Path volume = Files.createDirectory(old.resolve("backups"));
        Map<String, ScheduledBackups> schedules = new TreeMap<>();
        try (Cluster cluster = new Cluster("old")) {
            for (String node : NODES) {
                ScheduledBackups schedule =
                        ScheduledBackups.to(volume)
                                .interval(Duration.ofMillis(300))
                                .keep(999)
                                .build();
                schedules.put(node, schedule);
                cluster.start(
                        RaftHost.builder().extension(schedule), node, old.resolve(node), false);
            }
            cluster.open("a", "n1", "n2");
            cluster.open("b", "n2", "n3");
            Cluster.add(cluster.group("n1", "a"), 1);
            Cluster.add(cluster.group("n3", "b"), 7);
            earlier = nextSet(schedules.get("n1"));
            Cluster.add(cluster.group("n1", "a"), 2);
            NODES.forEach(node -> SETS.put(node, nextSet(schedules.get(node))));
            assertThat(schedules.get("n1").savedGroups()).containsExactly(GroupId.of("a"));
        }
    }

    private static Path nextSet(ScheduledBackups schedule) {
        Instant now = Instant.now();
        return await().atMost(Duration.ofSeconds(60))
                .until(
                        schedule::status,
                        s -> s.lastGoodTime() != null && s.lastGoodTime().isAfter(now))
                .lastGoodSet();
    }

    private Result restore(String node, Object... more) {
        List<Object> all = new ArrayList<>(List.of("restore", "--cluster", "new", "--yes"));
        all.addAll(List.of("--node", node, "--into", root.resolve(node)));
        all.addAll(List.of(more));
        return Tool.run(all.toArray());
    }

    @Test
    void setNamesTheGroupsThatItLacks() {
        Result verified = Tool.run("verify", earlier);
        assertThat(verified.exit()).isZero();
        assertThat(verified.out()).contains("group b is not in this set: it is on n2, n3");
        assertThat(Tool.run("verify", "--complete", earlier).exit())
                .isEqualTo(StorageCommand.CORRUPT);
        Result both = Tool.run("verify", "--complete", earlier, SETS.get("n3"));
        assertThat(both.exit()).isZero();
        assertThat(both.out()).doesNotContain("Warning");

        Result refused = restore("n1", earlier, "--voters=n1");
        assertThat(refused.exit()).isEqualTo(StorageCommand.REFUSED);
        assertThat(refused.err()).contains("group b is not in this set");
        assertThat(root).isEmptyDirectory();
        assertThat(restore("n1", earlier, "--voters=n1", "--allow-incomplete").exit()).isZero();
    }

    @Test
    void groupsKeepTheirVotersAndTheirNewestBackupInAnyOrderOfSets() throws Exception {
        Path second = SETS.get("n2");
        Path third = SETS.get("n3");
        assertThat(
                        List.of(
                                restore("n1", "--keep-voters", earlier, second, third),
                                restore("n2", "--keep-voters", third, second, earlier),
                                restore("n3", "--keep-voters", second, earlier, third)))
                .allMatch(result -> result.exit() == 0);
        try (Cluster cluster = new Cluster("new")) {
            for (String node : NODES) {
                cluster.start(node, root.resolve(node));
            }
            cluster.open("a", "n1", "n2");
            cluster.open("b", "n2", "n3");
            assertServes(cluster.group("n1", "a"), 3, "n1", "n2");
            assertServes(cluster.group("n3", "b"), 7, "n2", "n3");
        }
    }

    private static void assertServes(RaftGroup group, long sum, String... voters) throws Exception {
        group.awaitReady().get(30, TimeUnit.SECONDS);
        assertThat(Cluster.sum(group, ReadLevel.LINEARIZABLE)).isEqualTo(sum);
        assertThat(group.members().membership().voters())
                .map(ReplicaId::node)
                .map(NodeId::value)
                .containsExactly(voters);
    }

    @Test
    void nodeInNoGroupGetsADirectoryWithoutGroups() {
        Result result = restore("n4", "--keep-voters", SETS.get("n2"));
        assertThat(result.exit()).isZero();
        assertThat(result.out()).contains("n4 is a full voter of none");
        assertThat(Tool.run("inspect", root.resolve("n4")).out()).doesNotContain("group '");
    }

    @Test
    void listedVotersLimitTheKeptOnes() {
        assertThat(restore("n1", "--keep-voters", "--voters", "n1", SETS.get("n2")).err())
                .contains("group 'b' had the voters [n2, n3]");
        assertThat(restore("n1", "--keep-voters", "--voters", "n1,n3", SETS.get("n2")).out())
                .contains("Its voters will be [n1]", "Its voters will be [n3]");
    }

    @Test
    void commonVotersWarnOfTheChangedPlacement() {
        Result result = restore("n1", "--voters", "n1,n2,n3", SETS.get("n2"));
        assertThat(result.exit()).isZero();
        assertThat(result.out()).contains("changes the voters of 2 of 2 groups", "--keep-voters");
    }

    @Test
    void setsOfDifferentHistoriesAreRefused() throws Exception {
        Path volume = Files.createDirectory(root.resolve("backups"));
        ScheduledBackups schedule =
                ScheduledBackups.to(volume).interval(Duration.ofMillis(300)).build();
        Path namesake;
        try (Cluster cluster = new Cluster("old")) {
            cluster.start(RaftHost.builder().extension(schedule), "n1", root.resolve("1"), false);
            cluster.start("n2", root.resolve("2")).start("n3", root.resolve("3"));
            cluster.open("a", "n1");
            namesake = nextSet(schedule);
        }
        assertThat(restore("n1", "--keep-voters", SETS.get("n2"), namesake).err())
                .contains("neither has the other's writes");
    }
}
