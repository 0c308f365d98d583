package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.BackupSet;
import dev.lockstep.raft.runtime.backup.RecoveredHistory;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Tool.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Node n1 has the groups "sum" and "other", and two sets of "sum", which hold 1 and 11. */
@Timeout(180)
@Tag("slow")
class RestoreGroupTest {
    private static final GroupId SUM = GroupId.of("sum");
    private static final GroupId OTHER = GroupId.of("other");

    @TempDir static Path template;
    private static LogPosition lastToken;
    @TempDir Path root;

    @BeforeAll
    static void createSource() throws Exception {
        try (Cluster cluster = new Cluster("c", "sum", "other")) {
            for (String node : List.of("n1", "n2", "n3")) {
                cluster.start(node, template.resolve(node), node.equals("n3"));
            }
            Cluster.add(cluster.group("n1", "other"), 7);
            for (int added : new int[] {1, 10}) {
                cluster.add("n1", added);
                try (BackupSet set =
                                BackupSet.open(
                                        template.resolve("set" + added),
                                        new ClusterId("c"),
                                        List.of(SUM, OTHER));
                        Backup backup = cluster.group("n1").backup().join()) {
                    set.save(SUM, backup.stream(), true);
                }
            }
            lastToken = cluster.add("n1", 100);
        }
    }

    @BeforeEach
    void copySource() throws IOException {
        try (Stream<Path> all = Files.walk(template)) {
            for (Path file : all.skip(1).toList()) {
                Files.copy(file, root.resolve(template.relativize(file)));
            }
        }
    }

    @Test
    void droppedGroupGetsItsNewestBackupAndHigherTokens() throws Exception {
        succeeds("drop-group @n1 --group sum --yes");
        assertThat(
                        succeeds(
                                "restore-group @n1 --into @new --group sum --from @set10 --from @set1 --yes"))
                .contains("set10", "IS LOST", "--index-floor", "members add", "move it aside");
        try (Cluster cluster = new Cluster("c", "sum")) {
            cluster.start("n1", root.resolve("new"));
            assertThat(cluster.sum("n1")).isEqualTo(11);
            LogPosition token = cluster.add("n1", 1);
            assertThat(token.term()).isGreaterThan(lastToken.term() + 1_000_000);
            assertThat(token.index()).isGreaterThan(lastToken.index() + 1_000_000);
            assertThat(cluster.status("n1").fault()).isNull();
        }
    }

    @Test
    void otherGroupKeepsItsReplicaAndItsFault() throws IOException {
        RecoveredReplica before;
        try (LogStore store = open("n1", "c")) {
            before = store.replica(OTHER);
            store.recordFault(SUM, new Fault(Fault.Code.STATE_DIVERGED, "differs"));
            store.recordFault(OTHER, new Fault(Fault.Code.STATE_DIVERGED, "differs"));
        }
        succeeds("restore-group @n1 --into @new --group sum --from @set1 --replace --yes");
        try (LogStore store = open("new", "c")) {
            RecoveredReplica after = store.replica(OTHER);
            assertThat(after.id()).isEqualTo(before.id());
            assertThat(after.hardState()).isEqualTo(before.hardState());
            assertThat(after.lastIndex()).isEqualTo(before.lastIndex());
            assertThat(store.recordedFault(OTHER)).isNotNull();
            assertThat(store.recordedFault(SUM)).isNull();
        }
    }

    @Test
    void secondRestoreSucceedsTheFirst() throws IOException {
        succeeds("restore-group @n1 --into @new --group sum --from @set1 --replace --yes");
        UUID first = history("new");
        succeeds("restore-group @new --into @newer --group sum --from @set10 --replace --yes");
        assertThat(RecoveredHistory.succeeds(history("newer"), first)).isTrue();
    }

    @Test
    void hostWithASnapshotVolumeIsToldToMoveTheSnapshots() {
        succeeds("move-snapshots @n1 --to @volume --yes");
        assertThat(
                        succeeds(
                                "restore-group @n1 --into @new --group sum --from @set1 --replace --yes"))
                .contains("run 'move-snapshots'");
    }

    @Test
    void mistakesAreRefusedWithoutAChange() throws IOException {
        refuses("n1", "--group sum --from @set10 --yes", "'recover-group' keeps");
        refuses("n1", "--group sum --from @set10 --replace", "confirm");
        refuses("n1", "--group other --from @set1/sum.backup --yes", "no backup of [other]");
        refuses("n1", "--group sum --from @missing --yes", "does not exist");
        refuses("n3", "--group sum --from @set1 --replace --yes", "is a witness");
        try (LogStore store = open("n1", "c")) {
            store.recordFault(null, new Fault(Fault.Code.LOG_REVERTED, "reverted"));
        }
        refuses("n1", "--group sum --from @set1 --replace --yes", "another host");
        Files.write(
                root.resolve("set10/sum.backup"),
                Files.readAllBytes(root.resolve("set1/sum.backup")));
        refuses("n2", "--group sum --from @set10 --replace --yes", "not the file");
    }

    @Test
    void directoryWithDataIsRefusedAsTheTarget() throws IOException {
        var before = Tool.files(root.resolve("n2"));
        Result result =
                run("restore-group @n1 --into @n2 --group sum --from @set1 --replace --yes");

        assertThat(result.err()).contains("is not an empty directory");
        assertThat(result.out()).doesNotContain("This will create");
        assertThat(Tool.files(root.resolve("n2"))).isEqualTo(before);
    }

    @Test
    void backupOfAnotherClusterMustBeNamedAsSuch() throws IOException {
        open("elsewhere", "d").close();
        refuses("elsewhere", "--group sum --from @set1 --yes", "--from-cluster c");
        succeeds(
                "restore-group @elsewhere --into @new --group sum --from @set1 --from-cluster c --yes");
    }

    @Test
    void shardsAndTheirDirectoryAreAdvisedToSetTheHostList() throws IOException {
        List<String> groups = List.of("s-directory", "s-0-of-2");
        try (LogStore store = open("n1", "c")) {
            for (String group : groups) {
                var unused = store.replica(GroupId.of(group));
            }
            store.sync();
        }
        for (String group : groups) {
            assertThat(succeeds("drop-group @n1 --yes --group " + group))
                    .contains("shards hosts NODE,... --set s")
                    .doesNotContain("lockstep members");
        }
    }

    private UUID history(String directory) throws IOException {
        try (LogStore store = open(directory, "c")) {
            return store.replica(SUM).founding().uuid();
        }
    }

    private LogStore open(String directory, String cluster) throws IOException {
        return FileStorage.in(root.resolve(directory))
                .withSegmentBytes(64 << 10)
                .open(new ClusterId(cluster), NodeId.of("n1"));
    }

    private void refuses(String directory, String options, String reason) throws IOException {
        var before = Tool.files(root.resolve(directory));
        Result result = run("restore-group @" + directory + " --into @new " + options);
        assertThat(result.exit()).as("%s", result).isEqualTo(StorageCommand.REFUSED);
        assertThat(result.err()).contains(reason);
        assertThat(Tool.files(root.resolve(directory))).isEqualTo(before);
        assertThat(root.resolve("new")).doesNotExist();
    }

    private String succeeds(String command) {
        Result result = run(command);
        assertThat(result.exit()).as("%s", result).isZero();
        return result.out();
    }

    private Result run(String command) {
        return Tool.run(
                Stream.of(command.split(" "))
                        .map(word -> word.startsWith("@") ? root.resolve(word.substring(1)) : word)
                        .toArray());
    }
}
