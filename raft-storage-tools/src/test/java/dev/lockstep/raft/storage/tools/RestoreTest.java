package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.BackupSet;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.storage.tools.Tool.Result;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("slow")
class RestoreTest {
    @TempDir Path root;

    private Path at(String name) {
        return root.resolve(name);
    }

    private Result restore(Object... more) {
        Object[] all = new Object[10 + more.length];
        Object[] first = {
            "restore",
            at("backup"),
            "--into",
            at("new"),
            "--cluster",
            "new",
            "--node",
            "n1",
            "--voters=n1",
            "--yes"
        };
        System.arraycopy(first, 0, all, 0, first.length);
        System.arraycopy(more, 0, all, first.length, more.length);
        return Tool.run(all);
    }

    @Test
    void restoredDataIsServedAtHigherPositionsAndReplicated() throws Exception {
        LogPosition newest;
        long backedUp;
        try (Cluster old = new Cluster("old", "sum")) {
            old.start("n1", at("n1")).start("n2", at("n2")).start("n3", at("n3"));
            for (int i = 1; i <= 20; i++) {
                old.add("n1", i);
            }
            old.group("n1").snapshot().get(30, TimeUnit.SECONDS);
            // Opened behind the snapshot: its name moves with its entry.
            RaftSession session = old.group("n1").openSession().get(30, TimeUnit.SECONDS);
            for (int i = 0; i < 5; i++) {
                session.propose(Payload.of(1000)).get(30, TimeUnit.SECONDS);
            }
            for (int i = 0; i < 5; i++) {
                old.add("n1", 100);
            }
            backedUp = old.sum("n1");
            assertThat(backedUp).isEqualTo(210 + 5000 + 500);
            old.stop("n1");
            Result exported = Tool.run("export", at("n1"), "--group", "sum", "--to", at("backup"));
            assertThat(exported).as(exported.toString()).extracting(Result::exit).isEqualTo(0);
            newest = old.add("n2", 7);
            for (int i = 0; i < 30; i++) {
                newest = old.add("n2", 7);
            }
        }

        Result restored = restore();

        assertThat(restored).as(restored.toString()).extracting(Result::exit).isEqualTo(0);
        assertThat(restored.out()).contains("is lost").contains("cluster new");
        assertThat(Files.readString(at("new").resolve("audit"))).contains("restored group 'sum'");
        Result log = Tool.run("dump", at("new"), "--group", "sum", "--payload");
        assertThat(log.out()).contains("NO_OP").contains("CONFIGURATION");
        assertThat(Tool.run("verify", at("new")).exit()).isEqualTo(0);
        try (Cluster anew = new Cluster("new", "sum")) {
            anew.start("n1", at("new"));
            assertThat(anew.sum("n1")).isEqualTo(backedUp);
            LogPosition token = anew.add("n1", 1);
            assertThat(token.index())
                    .isGreaterThan(newest.index() + PositionFloor.FALLBACK_INDEX_OFFSET / 2);
            assertThat(token.term())
                    .isGreaterThan(newest.term() + PositionFloor.FALLBACK_TERM_OFFSET / 2);
            anew.start("n2", at("n2-empty")).start("n3", at("n3-empty"));
            anew.change("n1", MembershipChange.builder().addVoter("n2").build());
            anew.awaitVoter("n1", "n2");
            anew.change("n1", MembershipChange.builder().addVoter("n3").build());
            anew.awaitVoter("n1", "n3");
            anew.awaitSum("n2", backedUp + 1);
            anew.awaitSum("n3", backedUp + 1);
            anew.stop("n1");
            assertThat(anew.add("n2", 1).index()).isGreaterThan(token.index());
            assertThat(anew.sum("n3")).isEqualTo(backedUp + 2);
        }
    }

    @Test
    void shardsAreAdvisedToSetTheHostList() throws Exception {
        String[] groups = {"s-directory", "s-0-of-1"};
        try (Cluster old = new Cluster("old", groups);
                BackupSet set =
                        BackupSet.open(
                                at("backup"),
                                new ClusterId("old"),
                                Arrays.stream(groups).map(GroupId::of).toList())) {
            old.start("n1", at("n1")).start("n2", at("n2")).start("n3", at("n3"));
            for (String group : groups) {
                Cluster.add(old.group("n1", group), 1);
                try (Backup backup = old.group("n1", group).backup().join()) {
                    set.save(GroupId.of(group), backup.stream(), true);
                }
            }
        }

        Result restored = restore("--index-floor", 10, "--allow-incomplete");

        assertThat(restored.exit()).as(restored.toString()).isZero();
        assertThat(restored.out())
                .contains("shards hosts NODE,... --set s")
                .doesNotContain("lockstep members");
    }

    /** The second cluster knows nothing of the first, which may have served for long. */
    @Test
    void restoringTwiceNeverRepeatsAFencingToken() throws Exception {
        long unusedSum = backupOfALogOnly();
        LogPosition last = LogPosition.ZERO;
        for (String each : List.of("first", "second")) {
            Result restored = restore("--index-floor", 10);
            assertThat(restored.exit()).as(restored.toString()).isEqualTo(0);
            try (Cluster anew = new Cluster("new", "sum")) {
                anew.start("n1", at("new"));
                LogPosition token = anew.add("n1", 1);
                assertThat(token.term()).isGreaterThan(last.term());
                last = token;
            }
            Files.move(at("new"), at(each));
        }
    }

    private long backupOfALogOnly() throws Exception {
        try (Cluster old = new Cluster("old", "sum")) {
            old.start("n1", at("n1")).start("n2", at("n2")).start("n3", at("n3"));
            for (int i = 1; i <= 10; i++) {
                old.add("n1", i);
            }
            old.sum("n1");
        }
        Result exported = Tool.run("export", at("n1"), "--group", "sum", "--to", at("backup"));
        assertThat(exported.exit()).as(exported.toString()).isEqualTo(0);
        assertThat(exported.out()).contains("no snapshot");
        return 55;
    }

    @Test
    void logWithoutSnapshotIsPaddedWithNoOps() throws Exception {
        long sum = backupOfALogOnly();
        Result tooFar = restore("--index-floor", 1L << 40);
        assertThat(tooFar.exit()).isEqualTo(StorageCommand.REFUSED);
        assertThat(tooFar.err()).contains("take a snapshot");
        assertThat(at("new")).doesNotExist();

        Result restored = restore("--index-floor", 30_000);

        assertThat(restored.exit()).as(restored.toString()).isEqualTo(0);
        try (Cluster anew = new Cluster("new", "sum")) {
            anew.start("n1", at("new"));
            assertThat(anew.sum("n1")).isEqualTo(sum);
            assertThat(anew.add("n1", 1).index()).isGreaterThan(30_000);
        }
    }

    @Test
    void allGroupsOfALostClusterAreRestoredIntoOneDirectory() throws Exception {
        try (Cluster old = new Cluster("old", "even", "odd")) {
            old.start("n1", at("n1")).start("n2", at("n2")).start("n3", at("n3"));
            Cluster.add(old.group("n1", "even"), 2);
            Cluster.add(old.group("n1", "odd"), 3);
        }
        for (String group : List.of("even", "odd")) {
            Result exported =
                    Tool.run("export", at("n1"), "--group", group, "--to", at(group + ".backup"));
            assertThat(exported.exit()).as(exported.toString()).isEqualTo(0);
        }
        Object[] restore = {
            "restore",
            at("even.backup"),
            at("even.backup"),
            "--into",
            at("new"),
            "--cluster",
            "new",
            "--node",
            "n1",
            "--voters=n1",
            "--index-floor",
            "1000",
            "--yes"
        };
        Result twice = Tool.run(restore);
        assertThat(twice.exit()).isEqualTo(StorageCommand.REFUSED);
        assertThat(twice.err()).contains("both backups of group 'even'");
        assertThat(at("new")).doesNotExist();

        restore[2] = at("odd.backup");
        Result restored = Tool.run(restore);

        assertThat(restored.exit()).as(restored.toString()).isEqualTo(0);
        assertThat(Files.readString(at("new").resolve("audit")))
                .contains("restored group 'even'")
                .contains("restored group 'odd'");
        try (Cluster anew = new Cluster("new", "even", "odd")) {
            anew.start("n1", at("new"));
            assertThat(Cluster.sum(anew.group("n1", "even"), ReadLevel.LINEARIZABLE)).isEqualTo(2);
            assertThat(Cluster.sum(anew.group("n1", "odd"), ReadLevel.LINEARIZABLE)).isEqualTo(3);
        }
    }

    @Test
    @Tag("long")
    void corruptBackupIsRefusedAndNothingIsCreated() throws Exception {
        backupOfALogOnly();
        byte[] whole = Files.readAllBytes(at("backup"));
        Random random = new Random(5);
        for (int i = 0; i < 300; i++) {
            byte[] damaged = whole.clone();
            int at = i < 40 ? i : random.nextInt(whole.length);
            damaged[at] ^= (byte) (1 << random.nextInt(8));
            Files.write(at("backup"), damaged);
            assertRefused("byte " + at);
        }
        for (int length = 0; length < whole.length; length += 97) {
            Files.write(at("backup"), Arrays.copyOf(whole, length));
            assertRefused("shortened to " + length);
        }
    }

    private void assertRefused(String what) {
        Result refused = restore();
        assertThat(refused.exit()).as(what).isEqualTo(StorageCommand.REFUSED);
        assertThat(refused.err()).as(what).contains("not a valid backup");
        assertThat(root.toFile().list()).as(what).doesNotContain("new", "new.unfinished");
    }

    @Test
    void theOldNameOfTheClusterAndAnExistingDirectoryAreRefused() throws Exception {
        backupOfALogOnly();
        Result oldName =
                Tool.run(
                        "restore",
                        at("backup"),
                        "--into",
                        at("new"),
                        "--cluster",
                        "old",
                        "--node",
                        "n1",
                        "--voters=n1",
                        "--yes");
        assertThat(oldName.exit()).isEqualTo(StorageCommand.REFUSED);
        assertThat(oldName.err()).contains("new name");
        Files.createDirectories(at("new/other"));
        Result there = restore();
        assertThat(there.exit()).isEqualTo(StorageCommand.REFUSED);
        assertThat(there.err()).contains("exists");
        assertThat(at("new").toFile().list()).containsExactly("other");
        Result again = Tool.run("export", at("n1"), "--group", "sum", "--to", at("backup"));
        assertThat(again.exit()).as("never writes over a backup").isEqualTo(3);
    }

    @Test
    void restoresThroughALinkIntoAnEmptyVolume() throws Exception {
        long sum = backupOfALogOnly();
        Files.createSymbolicLink(at("new"), at("volume"));
        assertThat(restore().err()).contains("Mount or create");
        Files.createDirectories(at("volume/lost+found"));
        Result restored = restore("--index-floor", 10);
        assertThat(restored.exit()).as(restored.toString()).isZero();
        assertThat(at("volume").toFile().list())
                .contains("lost+found", "identity")
                .doesNotContain("lockstep.unfinished");
        assertThat(Tool.run("verify", at("new")).exit()).isZero();
        try (Cluster anew = new Cluster("new", "sum")) {
            anew.start("n1", at("new"));
            assertThat(anew.sum("n1")).isEqualTo(sum);
        }
    }
}
