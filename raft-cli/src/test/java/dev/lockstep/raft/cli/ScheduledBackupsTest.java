package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.raft.backup.BackupStatus;
import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.cli.CounterCluster.Counter;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.BackupSet;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Directories;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the schedule on real hosts and files. Its clock moves only when a test moves it. */
class ScheduledBackupsTest {
    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final ConditionFactory SOON =
            await().pollInterval(Duration.ofMillis(10)).atMost(Duration.ofSeconds(60));

    private final AtomicLong nanos = new AtomicLong();
    private final AtomicLong wall = new AtomicLong(Duration.ofDays(20_000).toMillis());
    private final Clock clock =
            new Clock() {
                @Override
                public long nanoTime() {
                    return nanos.get();
                }

                @Override
                public long wallMillis() {
                    return wall.get();
                }
            };
    @TempDir Path directory;
    private Path volume;
    private CounterCluster cluster;
    private RaftHost host;

    @BeforeEach
    void createVolume() throws IOException {
        volume = Files.createDirectory(directory.resolve("backups"));
        cluster = new CounterCluster("c", RaftOptions.defaults(), List.of("n1"));
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    @Tag("slow")
    void retentionKeepsTheNewestSetsAndFilesThatItDidNotWrite() throws IOException {
        Path first = start("data", "a");
        Path note = Files.writeString(first.resolve("other.backup"), "not the schedule's");
        Path second = nextSet();
        Path pinned = second.resolveSibling(second.getFileName() + ".keep");
        Path third = nextSet();
        Files.move(second, pinned);
        nextSet();
        nextSet();
        SOON.until(() -> Files.notExists(third));
        assertThat(Directories.list(first)).containsExactly(note);
        assertThat(BackupSet.verify(pinned)).hasSize(1);
        assertThat(sets("Z")).hasSize(3);
    }

    @Test
    @Tag("slow")
    void lowerKeepFreesSpaceBeforeTheNextSet() throws IOException {
        start("data", "a");
        Path newest = nextSet();
        host.close();
        host = cluster.start("n1", directory.resolve("data"), schedule().keep(1).build());
        host.open("a", new Counter());
        SOON.until(() -> sets("Z").equals(List.of(newest)));
    }

    @Test
    @Tag("slow")
    @EnabledOnOs(OS.LINUX)
    void backupsLeaveTheSpaceThatTheLogNeeds() throws Exception {
        String[] mount = {"mount", "-t", "tmpfs", "-o", "size=32m", "tmpfs", volume.toString()};
        assumeTrue(new ProcessBuilder(mount).start().waitFor() == 0, "needs the right to mount");
        try {
            Path good = start("backups/data", "a");
            Path other = Files.write(volume.resolve("other"), new byte[16 << 20]);
            awaitFailureOfNextSet();
            assertThat(status().lastFailure())
                    .contains("storage, which needs 16 MiB", "backup.keep");
            try (Backup backup = host.group("a").backup().join()) {
                assertThatThrownBy(() -> backup.saveTo(volume.resolve("a.backup"), true))
                        .isInstanceOf(DiskFullException.class);
            }
            try (Backup backup = host.group("a").backup().join()) {
                backup.saveTo(directory.resolve("on-another-volume.backup"), false);
            }
            assertThat(BackupSet.verify(good)).hasSize(1);
            Files.delete(other);
            awaitSetOtherThan(good);
        } finally {
            cluster.close();
            new ProcessBuilder("umount", "-l", volume.toString()).start().waitFor();
        }
    }

    @Test
    @Tag("slow")
    void restartKeepsTheAgeAndTheSchedule() throws IOException {
        Path first = start("data", "a");
        host.close();
        wall.addAndGet(400);
        assertThat(start("data", "a")).isEqualTo(first);
        assertThat(status().age()).isEqualTo(Duration.ofMillis(400));
        wall.addAndGet(100);
        awaitSetOtherThan(first);
    }

    @Test
    @Tag("slow")
    void clockThatIsSetBackNeitherStopsBackupsNorExpiresTheNewest() throws IOException {
        Path first = start("data", "a");
        wall.addAndGet(-Duration.ofDays(365).toMillis());
        Path second = nextSet();
        host.close();
        wall.addAndGet(-Duration.ofDays(365).toMillis());
        start("data", "a");
        Path third = awaitSetOtherThan(second);
        SOON.until(() -> Files.notExists(first));
        assertThat(sets("Z")).containsExactly(second, third);
    }

    @Test
    @Tag("slow")
    void clusterThatWasCreatedAgainLeavesTheOldSets() throws IOException {
        Path old = start("data", "a");
        host.close();
        start("empty", "a");
        Path first = awaitSetOtherThan(old);
        nextSet();
        nextSet();
        SOON.until(() -> Files.notExists(first));
        assertThat(BackupSet.verify(old)).hasSize(1);
    }

    @Test
    @Tag("slow")
    void lastSetWithAGroupThatTheHostHasLostIsKept() throws IOException {
        start("data", "a", "b");
        SOON.until(() -> BackupSet.verify(nextSet()).size() == 2);
        Path full = status().lastGoodSet();
        host.group("b").close();
        host.removeThoughMember("b").join();
        Path smaller = nextSet();
        nextSet();
        nextSet();
        SOON.until(() -> Files.notExists(smaller));
        assertThat(BackupSet.verify(full)).hasSize(2);
        SOON.until(() -> sets("Z").size() == 3);
    }

    @Test
    void setThatIsCorruptAtARestartIsReplaced() throws IOException {
        Path first = start("data", "a");
        host.close();
        Files.writeString(first.resolve("a.backup"), "corrupt");
        start("data", "a");
        assertThat(BackupSet.verify(awaitSetOtherThan(first))).hasSize(1);
    }

    @Test
    @Tag("slow")
    void closedGroupFailsTheSetAndNoGoodSetIsDeleted() throws IOException {
        start("data", "a", "b");
        SOON.until(() -> BackupSet.verify(nextSet()).size() == 2);
        Path good = status().lastGoodSet();
        host.close();
        nanos.addAndGet(INTERVAL.toNanos());
        wall.addAndGet(INTERVAL.toMillis());
        start("data", "a");
        SOON.until(() -> sets(".incomplete").size() == 1);
        Path incomplete = sets(".incomplete").get(0);
        SOON.until(() -> Files.notExists(incomplete));
        assertThat(status().lastFailure()).contains("group b: it is closed");
        assertThat(status().lastGoodSet()).isEqualTo(good).exists();

        host.open("b", new Counter());
        assertThat(BackupSet.verify(awaitSetOtherThan(good))).hasSize(2);
        assertThat(status().lastFailure()).isNull();
        SOON.until(() -> sets(".incomplete").isEmpty());
    }

    @Test
    @Tag("slow")
    void exceptedGroupIsLeftOutAndTheRestoreSaysSo() throws IOException {
        host =
                cluster.start(
                        "n1",
                        directory.resolve("data"),
                        schedule().except("b").compress(true).build());
        host.open("b", new Counter());
        host.open("a", new Counter());
        Path set = awaitSetOtherThan(null);
        Run.of(
                        Map.of(),
                        "storage restore --yes --cluster new --node n1 --voters n1 --into",
                        directory.resolve("new"),
                        set)
                .prints("group 'a'", "group b was not saved");
    }

    @Test
    @Tag("slow")
    void hostWithoutAQuorumTakesNoSet() throws IOException {
        cluster = new CounterCluster("c", RaftOptions.defaults(), List.of("n1", "n2"));
        cluster.start("n2", directory.resolve("n2")).open("a", new Counter());
        Path good = start("n1", "a");
        host.changeOptions(Map.of("proposal-timeout", "1s"), List.of());
        cluster.host("n2").close();
        awaitFailureOfNextSet();
        assertThat(status().lastGoodSet()).isEqualTo(good);
        assertThat(status().age()).isEqualTo(INTERVAL);
    }

    @Test
    @Tag("slow")
    void replicaThatArrivesOrHasLeftIsNamedAsAnotherHostsGroup() throws IOException {
        RaftGroup voter = startBesideVoterOfB();
        assertLacksB(nextSet());

        addLearner(voter);
        voter.changeMembers(MembershipChange.builder().remove("n1").build()).join();
        SOON.until(host.group("b")::isRemoved);
        assertLacksB(nextSet());
    }

    @Test
    @Tag("slow")
    void learnerWhoseVotersAreGoneFailsTheSet() throws IOException {
        RaftGroup voter = startBesideVoterOfB();
        addLearner(voter);
        Path good = status().lastGoodSet();
        voter.close();
        voter.stopped().join();
        awaitFailureOfNextSet();
        assertThat(status().lastGoodSet()).isEqualTo(good);
    }

    private RaftGroup startBesideVoterOfB() throws IOException {
        RaftOptions options =
                RaftOptions.defaults().with().proposalTimeout(Duration.ofSeconds(3)).build();
        cluster = new CounterCluster("c", options, List.of("n1", "n2"));
        cluster.start("n2", directory.resolve("n2")).open("a", new Counter());
        start("n1", "a");
        List<NodeId> voters = List.of(NodeId.of("n2"));
        RaftGroup voter = cluster.host("n2").open("b", voters, new Counter());
        RaftGroup arriving = host.open("b", voters, new Counter());
        SOON.until(() -> arriving.members() != null);
        return voter;
    }

    private void addLearner(RaftGroup voter) {
        SOON.ignoreExceptions()
                .until(
                        () ->
                                voter.members().membership().on(NodeId.of("n1")) != null
                                        || voter.changeMembers(
                                                        MembershipChange.builder()
                                                                .addLearner("n1")
                                                                .build())
                                                .join()
                                                .committed());
        SOON.until(() -> BackupSet.verify(nextSet()).size() == 2);
    }

    private static void assertLacksB(Path set) throws IOException {
        assertThat(BackupSet.verify(set)).hasSize(1);
        assertThat(Files.readString(set.resolve("backup-set.manifest")))
                .containsPattern("group b is not in this set.* n2");
    }

    @Test
    @Tag("slow")
    void missingVolumeIsReportedAndNotCreated() throws IOException {
        Path good = start("data", "a");
        Path unmounted = Files.move(volume, directory.resolve("unmounted"));
        SOON.until(() -> String.valueOf(status().lastFailure()).contains("Mount or create"));
        assertThat(status().lastGoodSet()).isNull();
        assertThat(volume).doesNotExist();
        Files.move(unmounted, volume);
        assertThat(awaitSetOtherThan(null)).isEqualTo(good);
        SOON.until(() -> status().lastFailure() == null);
    }

    @Test
    @Tag("slow")
    @EnabledOnOs(OS.LINUX)
    void hungVolumeBlocksNeitherTheHostNorItsClosing() throws Exception {
        Path set = Files.createDirectories(volume.resolve("c@n1/00000001-20000101T000000.000Z"));
        Path pipe = set.resolve("backup-set.manifest"); // opening it blocks and ignores interrupts
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
        host = cluster.start("n1", directory.resolve("data"), schedule().build());
        assertThat(host.open("a", new Counter()).propose(Payload.of(7L)).join().asLong())
                .isEqualTo(7);
        assertThat(status().lastGoodSet()).isNull();
        host.close();
        new RandomAccessFile(pipe.toFile(), "rw").close();
    }

    @Test
    void filesOfAKilledRunAreDeleted() throws IOException {
        Path killed = volume.resolve("c@n1/00000001-20000101T000000.000Z.unfinished");
        List<GroupId> groups = List.of(GroupId.of("a"));
        BackupSet.open(killed, new ClusterId("c"), groups).close();
        Path partial = Files.createFile(killed.resolve("a.backup.0123abcd.unfinished"));
        BackupSet.open(killed, new ClusterId("c"), groups).close();
        assertThat(partial).as("after resuming a set").doesNotExist();

        Files.createFile(partial);
        start("data", "a");
        assertThat(killed).doesNotExist();
    }

    @Test
    void scheduleServesOneHost() throws IOException {
        start("data", "a");
        assertThatThrownBy(() -> host.extension(ScheduledBackups.class).start(host))
                .hasMessageContaining("build new ones");
    }

    private ScheduledBackups.Builder schedule() {
        return ScheduledBackups.to(volume).interval(INTERVAL).keep(2).clock(clock);
    }

    /** Starts the host, and returns the first good set that it reports. */
    private Path start(String data, String... groups) throws IOException {
        host = cluster.start("n1", directory.resolve(data), schedule().build());
        for (String group : groups) {
            host.open(group, new Counter());
        }
        return awaitSetOtherThan(null);
    }

    private BackupStatus status() {
        return host.extension(ScheduledBackups.class).status();
    }

    private Path nextSet() {
        Path previous = status().lastGoodSet();
        return SOON.until(
                        () -> makeDue(previous),
                        s -> s.lastGoodSet() != null && !s.lastGoodSet().equals(previous))
                .lastGoodSet();
    }

    private void awaitFailureOfNextSet() {
        Path previous = status().lastGoodSet();
        SOON.until(() -> makeDue(previous).lastFailure() != null);
    }

    /**
     * Ages a set on the monotonic clock. Call it repeatedly: after a slow start, the schedule reads
     * the age once more from the wall clock, which stands still.
     */
    private BackupStatus makeDue(Path set) {
        BackupStatus status = status();
        if (set.equals(status.lastGoodSet()) && status.age().compareTo(INTERVAL) < 0) {
            nanos.addAndGet(INTERVAL.toNanos());
        }
        return status;
    }

    private Path awaitSetOtherThan(Path previous) {
        return SOON.until(
                        this::status,
                        s -> s.lastGoodSet() != null && !s.lastGoodSet().equals(previous))
                .lastGoodSet();
    }

    private List<Path> sets(String suffix) throws IOException {
        return Directories.list(volume.resolve("c@n1")).stream()
                .filter(path -> path.toString().endsWith(suffix))
                .toList();
    }
}
