package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Tool.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The tools show recorded faults, and only {@code clear-fault} clears them. */
@Timeout(180)
@Tag("slow")
class RecordedFaultTest {
    private static final GroupId SUM = GroupId.of("sum");
    private static final GroupId OTHER = GroupId.of("other");
    private static final Fault DIVERGED = new Fault(Fault.Code.STATE_DIVERGED, "it differs.");
    private static final Fault REVERTED = new Fault(Fault.Code.LOG_REVERTED, "it is old.");

    @TempDir static Path healthy;
    @TempDir Path root;
    private Path data;

    @BeforeAll
    static void fill() throws Exception {
        try (Cluster cluster = new Cluster("old", "sum", "other")) {
            for (String node : List.of("n1", "n2", "n3")) {
                cluster.start(node, healthy.resolve(node));
            }
            for (int i = 0; i < 3; i++) {
                cluster.add("n1", 1);
                Cluster.add(cluster.group("n1", "other"), 1);
            }
            cluster.sum("n1");
        }
    }

    @BeforeEach
    void copy() throws IOException {
        data = Files.createDirectory(root.resolve("n1"));
        for (String file : Tool.files(healthy.resolve("n1")).keySet()) {
            Files.copy(healthy.resolve("n1").resolve(file), data.resolve(file));
        }
    }

    private static LogStore open(Path directory) throws IOException {
        return FileStorage.in(directory)
                .withSegmentBytes(64 << 10)
                .open(new ClusterId("old"), NodeId.of("n1"));
    }

    private void record(@Nullable GroupId group, Fault fault) throws IOException {
        try (LogStore store = open(data)) {
            store.recordFault(group, fault);
        }
    }

    private static @Nullable Fault faultOf(GroupId group, Path directory) throws IOException {
        try (LogStore store = open(directory)) {
            return store.recordedFault(group);
        }
    }

    @Test
    void inspectAndVerifyShowTheFaultAndFail() throws IOException {
        record(SUM, DIVERGED);
        for (String command : List.of("inspect", "verify")) {
            Result result = Tool.run(command, data);
            assertThat(result.exit()).as(command).isEqualTo(StorageCommand.CORRUPT);
            assertThat(result.out())
                    .contains("FAULT: group 'sum' is halted by STATE_DIVERGED: it differs.")
                    .doesNotContain("'other' is halted");
        }
    }

    @Test
    void exportAndRecoverRefuseOnlyTheHaltedGroup() throws IOException {
        record(SUM, DIVERGED);
        Path to = root.resolve("result");
        for (Result refused :
                List.of(
                        Tool.run("export", data, "--group", "sum", "--to", to),
                        Tool.run("recover", data, "--into", to, "--cluster", "new", "--yes"))) {
            assertThat(refused.exit()).isEqualTo(StorageCommand.REFUSED);
            assertThat(refused.err()).contains("STATE_DIVERGED", "clear-fault");
        }
        assertThat(to).doesNotExist();
        assertThat(Tool.run("export", data, "--group", "other", "--to", to).exit()).isZero();
    }

    @Test
    void cutAndRescueCarryFaultsOver() throws IOException {
        record(SUM, DIVERGED);
        record(null, REVERTED);
        Path cut = root.resolve("cut");
        Path rescued = root.resolve("rescued");
        Result result =
                Tool.run("cut", data, "--into", cut, "--group", "sum", "--after", 2, "--yes");
        assertThat(result.exit()).as(result.toString()).isZero();
        assertThat(Tool.run("rescue", cut, "--into", rescued, "--yes").exit()).isZero();
        assertThat(faultOf(SUM, rescued)).isEqualTo(DIVERGED);
        assertThat(faultOf(OTHER, rescued)).isEqualTo(REVERTED);
    }

    @Test
    void clearingIsConfirmedAndAudited() throws IOException {
        assertThat(Tool.run("clear-fault", data, "--yes").err()).contains("no recorded fault");
        record(null, REVERTED);
        Map<String, Integer> before = Tool.files(data);
        assertThat(Tool.answering("no\n", "clear-fault", data).exit())
                .isEqualTo(StorageCommand.REFUSED);
        assertThat(Tool.run("clear-fault", data, "--group", "misspelt", "--yes").err())
                .contains("contains no group");
        assertThat(Tool.files(data)).isEqualTo(before);

        Result one = Tool.answering("yes\n", "clear-fault", data, "--group", "sum");
        assertThat(one.out()).contains("it is old", "WRITES CAN BE LOST");
        assertThat(faultOf(SUM, data)).isNull();
        assertThat(faultOf(OTHER, data)).isEqualTo(REVERTED);
        assertThat(data.resolve(AuditRecord.FILE)).content().contains("'sum'", "LOG_REVERTED");

        assertThat(Tool.run("clear-fault", data, "--yes").exit()).isZero();
        assertThat(faultOf(OTHER, data)).isNull();
        assertThat(Tool.run("verify", data).exit()).isZero();
    }

    @Test
    void filesThatRootCreatesGoToTheUserOfTheHost() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
        record(null, REVERTED);
        Files.delete(data.resolve("lock"));
        Path service = Files.createDirectory(root.resolve("service"));
        for (Path path : ownedByRoot()) {
            Files.setAttribute(path, "unix:uid", 4711);
        }
        Path key = Files.createFile(data.resolve("private.key"));
        Path hardLink = Files.createLink(data.resolve("damaged-hard-link"), key);
        Path link = Files.createSymbolicLink(data.resolve("damaged-link"), key);
        Path cut = root.resolve("cut");
        Path rescued = Files.createDirectory(root.resolve("mount"));
        Path backup = root.resolve("backup");
        List<List<Object>> commands =
                List.of(
                        List.of("clear-fault", data),
                        List.of("move-snapshots", data, "--to", root.resolve("new/volume")),
                        List.of("move-snapshots", data, "--back"),
                        List.of("cut", data, "--into", cut, "--group", "sum", "--after", 2),
                        List.of("rescue", cut, "--into", rescued),
                        List.of(
                                "recover",
                                rescued,
                                "--index-floor=100",
                                "--into",
                                root.resolve("new/data"),
                                "--cluster",
                                "new",
                                "--group",
                                "other"),
                        List.of(
                                "restore",
                                backup,
                                "--into",
                                service.resolve("data"),
                                "--cluster",
                                "new",
                                "--node",
                                "n1",
                                "--voters=n1"));
        for (List<Object> command : commands) {
            Result result = Tool.run(Stream.concat(command.stream(), Stream.of("--yes")).toArray());
            assertThat(result.exit()).as(result.toString()).isZero();
            if (!Files.exists(backup)) {
                Tool.run("export", data, "--group", "other", "--to", backup);
            }
            assertThat(ownedByRoot())
                    .as(command.toString())
                    .isSubsetOf(key, link, hardLink, backup, rescued)
                    .contains(key);
        }
        assertThat(ownedByRoot()).doesNotContain(rescued);
    }

    @Test
    void rootKeepsItsFilesInAVolumeThatTheHostsUserOnlyNames() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
        record(null, REVERTED);
        Path volume = root.resolve("volume");
        assertThat(Tool.run("move-snapshots", data, "--to", volume, "--yes").exit()).isZero();
        for (Path path : ownedByRoot()) {
            if (path.startsWith(data)) {
                Files.setAttribute(path, "unix:uid", 4711);
            }
        }
        List<Path> before = ownedByRoot();
        assertThat(before).anyMatch(path -> volume.equals(path.getParent()));
        assertThat(Tool.run("clear-fault", data, "--yes").exit()).isZero();
        assertThat(ownedByRoot()).containsExactlyInAnyOrderElementsOf(before);
    }

    private List<Path> ownedByRoot() throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.toList()) {
                if (Files.getAttribute(path, "unix:uid").equals(0)) {
                    found.add(path);
                }
            }
        }
        return found;
    }

    @Test
    void directoryOfARunningHostIsNotCleared() throws Exception {
        record(SUM, DIVERGED);
        try (Cluster cluster = new Cluster("old", "sum").start("n1", data)) {
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> DIVERGED.equals(cluster.status("n1").fault()));
            assertThatThrownBy(() -> cluster.localSum("n1")).hasMessageContaining("it differs");
            assertThat(Tool.run("clear-fault", data, "--yes").err()).contains("is in use");
        }
        assertThat(faultOf(SUM, data)).isEqualTo(DIVERGED);
    }
}
