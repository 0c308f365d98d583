package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.storage.tools.Tool.Result;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One backup is restored on each of three nodes. */
@Tag("slow")
class RestoreVotersTest {
    private static final List<String> NODES = List.of("n1", "n2", "n3");

    @TempDir static Path backups;
    private static LogPosition lost;

    @TempDir Path root;

    /** The group "sum" has a snapshot, and "log" has none. */
    @BeforeAll
    static void backUp() throws Exception {
        try (Cluster old = new Cluster("old", "sum", "log")) {
            for (String node : NODES) {
                old.start(node, backups.resolve(node));
            }
            old.add("n1", 40);
            old.sum("n1");
            old.group("n1").snapshot().get(30, TimeUnit.SECONDS);
            lost = old.add("n1", 2);
            Cluster.add(old.group("n1", "log"), 7);
            old.sum("n1");
            old.awaitSum("n2", 42);
            old.group("n1", "log")
                    .read(Payload.EMPTY, ReadLevel.LINEARIZABLE)
                    .get(30, TimeUnit.SECONDS);
        }
        export("n1", "sum", "sum");
        export("n1", "log", "log");
        export("n2", "sum", "other");
        try (OutputStream out =
                new GZIPOutputStream(Files.newOutputStream(backups.resolve("sum.gz")))) {
            Files.copy(backups.resolve("sum"), out);
        }
    }

    private static void export(String node, String group, String file) {
        Result result =
                Tool.run(
                        "export",
                        backups.resolve(node),
                        "--group",
                        group,
                        "--to",
                        backups.resolve(file));
        assertThat(result.exit()).as(result.toString()).isZero();
    }

    private Result tryRestore(String node, String file, Object... more) {
        List<Object> all =
                new ArrayList<>(
                        List.of(
                                "restore",
                                backups.resolve(file),
                                "--into",
                                root.resolve(node),
                                "--cluster",
                                "new",
                                "--node",
                                node,
                                "--yes"));
        all.addAll(List.of(more));
        return Tool.run(all.toArray());
    }

    private void restore(String node, String file, Object... more) {
        Result result = tryRestore(node, file, more);
        assertThat(result.exit()).as(result.toString()).isZero();
    }

    private void startAll(Cluster cluster) throws Exception {
        for (String node : NODES) {
            cluster.start(node, root.resolve(node));
        }
    }

    private static void assertHalts(Cluster cluster, String node, String text) {
        await().atMost(Duration.ofSeconds(60))
                .until(() -> cluster.status(node).role() == Role.HALTED);
        Fault fault = cluster.status(node).fault();
        assertThat(fault.code()).isEqualTo(Fault.Code.FOUNDING_MISMATCH);
        assertThat(fault.message()).contains(text);
    }

    @Test
    void plainAndCompressedCopiesGiveOneClusterOfThreeVoters() throws Exception {
        restore("n3", "sum", "--voters", "n3=h:3, n1=h:1, n2=h:2");
        restore("n2", "sum.gz", "--voters", "n1,n2,n3");
        restore("n1", "sum", "--voters", "n1,n2,n3");
        try (Cluster cluster = new Cluster("new", "sum")) {
            startAll(cluster);
            LogPosition token = cluster.add("n3", 1);
            assertThat(token.term())
                    .isGreaterThan(lost.term() + PositionFloor.FALLBACK_TERM_OFFSET);
            assertThat(token.index())
                    .isGreaterThan(lost.index() + PositionFloor.FALLBACK_INDEX_OFFSET);
            cluster.awaitSum("n2", 43);
            cluster.stop("n1");
            assertThat(cluster.sum("n2")).isEqualTo(43);
        }
    }

    @Test
    void severalGroupsAreRestoredWithAndWithoutASnapshot() throws Exception {
        for (String node : NODES) {
            restore(
                    node,
                    "sum",
                    backups.resolve("log"),
                    "--voters",
                    "n1,n2,n3",
                    "--index-floor",
                    100);
        }
        try (Cluster cluster = new Cluster("new", "sum", "log")) {
            startAll(cluster);
            assertThat(cluster.sum("n2")).isEqualTo(42);
            assertThat(Cluster.sum(cluster.group("n3", "log"), ReadLevel.LINEARIZABLE))
                    .isEqualTo(7);
        }
    }

    @Test
    void listedWitnessIsRefusedAsAVoter() {
        Result result = tryRestore("n1", "sum", "--voters", "n1,n2,w=h:3", "--witnesses", "w");
        assertThat(result.exit()).isEqualTo(StorageCommand.REFUSED);
        assertThat(result.err()).contains("members add w --witness");
        assertThat(root).isEmptyDirectory();
        restore("n1", "sum", "--voters", "n1,n2", "--witnesses", "w");
    }

    @Test
    void witnessOfTheBackupIsRefusedUnlessItBecomesAFullNode() throws Exception {
        try (Cluster old = new Cluster("old", "sum")) {
            for (String node : NODES) {
                old.start(node, backups.resolve("sites-" + node), node.equals("n3"));
            }
            old.add("n1", 1);
        }
        export("sites-n1", "sum", "sites");
        assertThat(tryRestore("n1", "sites", "--voters", "n1,n2,n3").err())
                .contains("n3 is a witness according to the backup");
        restore("n1", "sites", "--voters", "n1,n2,n3", "--witnesses=");
    }

    @Test
    void differentBackupsHaltBeforeServing() throws Exception {
        for (String node : NODES) {
            restore(node, node.equals("n3") ? "other" : "sum", "--voters", "n1,n2,n3");
        }
        try (Cluster cluster = new Cluster("new", "sum")) {
            startAll(cluster);
            NODES.forEach(node -> assertHalts(cluster, node, "different backup"));
        }
    }

    @Test
    void separateRestoresHalt() throws Exception {
        NODES.forEach(node -> restore(node, "sum", "--voters", node));
        try (Cluster cluster = new Cluster("new", "sum")) {
            startAll(cluster);
            NODES.forEach(node -> assertHalts(cluster, node, "restore --voters"));
        }
    }

    @Test
    void restoreWithoutVotersIsRefused() {
        Result result = tryRestore("n1", "sum");

        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.err()).contains("--keep-voters", "--voters=n1");
        assertThat(root.resolve("n1")).doesNotExist();
    }

    @Test
    void invalidVotersAreRefused() {
        for (String voters : List.of("n2,n3", "n1,n2,n2", "n1,,n3", "n1,n 2")) {
            Result result = tryRestore("n1", "sum", "--voters", voters);
            assertThat(result.exit()).as(voters).isEqualTo(2);
            assertThat(result.err()).contains("invalid --voters");
            assertThat(root.resolve("n1")).doesNotExist();
        }
    }
}
