package dev.lockstep.raft.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.lockstep.raft.backup.StoredSet.State;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.node.BackupSet;
import dev.lockstep.raft.node.EmptyBackup;
import dev.lockstep.raft.runtime.backup.BackupManifest;
import dev.lockstep.raft.runtime.backup.BackupSetLock;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests which sets the retention deletes. */
class SetArchiveTest {
    @TempDir Path volume;
    @TempDir Path scratch;
    private SetArchive archive;
    private Instant now = Instant.EPOCH.plusSeconds(1_000_000);
    private long history = 1;

    @BeforeEach
    void createArchive() throws IOException {
        archive = new SetArchive(volume, "c@n1");
        archive.lock().close();
    }

    private StoredSet write(State state, String... names) throws IOException {
        now = now.plusSeconds(1);
        StoredSet stored = archive.next(now);
        List<GroupId> groups = Arrays.stream(names).map(GroupId::of).toList();
        try (BackupSet set = BackupSet.open(stored.path(), new ClusterId("c"), groups)) {
            for (GroupId group : groups) {
                byte[] backup = EmptyBackup.of(scratch, "c", group.name(), history);
                set.save(group, new ByteArrayInputStream(backup), false);
            }
            if (state == State.GOOD) {
                set.complete(List.of());
            }
        }
        return state == State.UNFINISHED ? stored : stored.renameTo(state);
    }

    private StoredSet good(String... groups) throws IOException {
        return write(State.GOOD, groups);
    }

    private Map<GroupId, UUID> histories(String... groups) {
        Map<GroupId, UUID> histories = new HashMap<>();
        for (String group : groups) {
            histories.put(GroupId.of(group), new UUID(0, history));
        }
        return histories;
    }

    private void assertRemaining(StoredSet... sets) throws IOException {
        try (Stream<Path> paths = Files.list(volume.resolve("c@n1"))) {
            assertThat(paths.filter(Files::isDirectory))
                    .containsExactlyInAnyOrderElementsOf(
                            Arrays.stream(sets).map(StoredSet::path).toList());
        }
    }

    @Test
    void keepsExactlyTheNewestGoodSets() throws IOException {
        StoredSet first = good("a");
        StoredSet second = good("a");
        StoredSet third = good("a");
        archive.retain(3, histories("a"));
        assertRemaining(first, second, third);
        archive.retain(1, histories("a"));
        assertRemaining(third);
        assertThat(BackupSet.verify(third.path())).hasSize(1);
    }

    @Test
    @DisabledOnOs({OS.WINDOWS, OS.MAC})
    void retentionRecognizesEscapedNamesAndThoseOfEarlierReleases() throws IOException {
        Path earlier = good("aux", "a", "A").path();
        Files.move(earlier.resolve("aux+0.backup"), earlier.resolve("aux.backup"));
        Files.move(earlier.resolve("a+0.backup"), earlier.resolve("a.backup"));
        Files.move(earlier.resolve("A+1.backup"), earlier.resolve("A.backup"));
        assertThat(BackupSet.verify(earlier)).hasSize(3);
        good("aux", "a", "A");
        StoredSet newest = good("aux", "a", "A");
        archive.retain(1, histories("aux", "a", "A"));
        assertRemaining(newest);
    }

    @Test
    void hostsGetDirectoriesThatWorkOnEverySystem() throws IOException {
        for (String host : List.of("c@N1", "aux.eu@n1", "c@n2.", "Prod@n1", "c@n1", "c@N1")) {
            new SetArchive(volume, host).lock().close();
        }
        assertThat(volume.toFile().list())
                .containsExactlyInAnyOrder("c@n1", "c@N1+4", "aux+eu@n1+0", "c@n2++0", "Prod@n1");
    }

    @Test
    @DisabledOnOs({OS.WINDOWS, OS.MAC})
    void hostsKeepTheDirectoriesOfEarlierReleases() throws IOException {
        for (String host : List.of("c@N1", "aux.eu@n1", "c@n2.")) {
            Path existing = Files.createDirectory(volume.resolve(host));
            assertThat(new SetArchive(volume, host).next(now).parent()).isEqualTo(existing);
        }
    }

    @Test
    void retentionLeavesTheSetsOfAHostWhoseNameDiffersOnlyInCase() throws IOException {
        StoredSet first = good("a");
        StoredSet second = good("a");
        archive = new SetArchive(volume, "c@N1");
        archive.lock().close();
        StoredSet expired = good("a");
        StoredSet newest = good("a");
        archive.retain(1, histories("a"));
        assertRemaining(first, second);
        assertThat(expired.path()).doesNotExist();
        assertThat(BackupSet.verify(newest.path())).hasSize(1);
    }

    @Test
    void atLeastOneSetMustBeKept() {
        assertThatIllegalArgumentException().isThrownBy(() -> ScheduledBackups.to(volume).keep(0));
    }

    @Test
    void newestSetIsTheLastWrittenWhateverTheClockSays() throws IOException {
        good("a");
        now = now.minusSeconds(1000);
        StoredSet last = good("a");
        archive.retain(1, histories("a"));
        assertRemaining(last);
    }

    @Test
    void numbersRiseAfterOldSetsAreDeleted() throws IOException {
        good("a");
        good("a");
        archive.retain(1, histories("a"));
        assertThat(archive.next(now).number()).isEqualTo(3);
    }

    @Test
    void setThatLacksAFileDoesNotCountAsKept() throws IOException {
        StoredSet intact = good("a", "b");
        StoredSet damaged = good("a", "b");
        Files.delete(damaged.path().resolve("b.backup"));
        StoredSet newest = good("a", "b");
        archive.retain(2, histories("a", "b"));
        assertRemaining(intact, damaged, newest);
    }

    @Test
    void goodSetReplacesIncompleteOnesWhichNeverCountAsKept() throws IOException {
        StoredSet old = good("a");
        write(State.INCOMPLETE, "a", "b");
        assertThat(archive.newestGood(set -> true)).isEqualTo(old);
        StoredSet newest = good("a");
        archive.retain(2, histories("a"));
        assertRemaining(old, newest);
    }

    @Test
    void setsOfAnotherHistoryAreNeitherDeletedNorCounted() throws IOException {
        StoredSet own = good("a");
        history = 2;
        StoredSet former = good("a");
        StoredSet alsoFormer = good("a");
        StoredSet incomplete = write(State.INCOMPLETE, "a");
        history = 1;
        StoredSet newest = good("a");
        archive.retain(2, histories("a"));
        assertRemaining(own, former, alsoFormer, incomplete, newest);
    }

    @Test
    void newestSetWithTheMostLostGroupsStays() throws IOException {
        good("a", "b");
        good("a", "b", "c");
        StoredSet fullest = good("a", "b", "c");
        good("a", "b");
        StoredSet newest = good("a");
        archive.retain(1, histories("a"));
        assertRemaining(fullest, newest);
    }

    @Test
    void setWithTheFormerHistoryOfARecreatedGroupStays() throws IOException {
        StoredSet former = good("a", "b");
        StoredSet newest = good("a");
        Map<GroupId, UUID> histories = histories("a");
        histories.put(GroupId.of("b"), new UUID(0, 2));
        archive.retain(1, histories);
        assertRemaining(former, newest);
    }

    @Test
    void lostGroupIsKeptInASetThatStillHasItsFile() throws IOException {
        StoredSet intact = good("a", "b");
        Files.delete(good("a", "b").path().resolve("b.backup"));
        StoredSet newest = good("a");
        archive.retain(1, histories("a"));
        assertRemaining(intact, newest);
    }

    @Test
    void failedAttemptKeepsTheGoodSetsAndTheLargestIncompleteOne() throws IOException {
        history = 2;
        StoredSet former = write(State.INCOMPLETE, "a");
        history = 1;
        StoredSet good = good("a");
        write(State.INCOMPLETE, "a", "b");
        StoredSet largest = write(State.INCOMPLETE, "a", "b", "c");
        write(State.INCOMPLETE, "a", "b");
        StoredSet newest = write(State.INCOMPLETE, "a");
        archive.retainIncomplete(newest, histories("a"));
        assertRemaining(former, good, largest, newest);

        StoredSet asLarge = write(State.INCOMPLETE, "a", "b", "c");
        archive.retainIncomplete(asLarge, histories("a", "b", "c"));
        assertRemaining(former, good, asLarge);
    }

    @Test
    void nextAttemptDeletesOnlyUnfinishedSets() throws IOException {
        StoredSet good = good("a");
        StoredSet incomplete = write(State.INCOMPLETE, "a");
        write(State.UNFINISHED, "a");
        archive.next(now);
        assertRemaining(good, incomplete);
    }

    @Test
    void interruptedDeletionIsFinished() throws IOException {
        Files.delete(good("a").path().resolve("a.backup"));
        StoredSet newest = good("a");
        archive.retain(1, histories("a"));
        assertRemaining(newest);
    }

    @Test
    void alteredSetsStayWhole() throws IOException {
        StoredSet renamed = good("a");
        rename(renamed, "a.backup");
        StoredSet partlyRenamed = good("a", "b");
        rename(partlyRenamed, "b.backup");
        StoredSet overwritten = good("a", "b");
        Files.writeString(overwritten.path().resolve("b.backup"), "encrypted");
        StoredSet withManifest = good("a");
        rename(withManifest, "a.backup");
        Files.writeString(withManifest.path().resolve(BackupManifest.FILE), "encrypted");
        StoredSet incomplete = write(State.INCOMPLETE, "a", "b");
        rename(incomplete, "b.backup");
        List<Path> before = files();

        archive.retainIncomplete(write(State.INCOMPLETE, "a", "b", "c"), histories("a", "b", "c"));
        StoredSet expired = good("a", "b");
        good("a", "b");
        archive.retain(1, histories("a", "b"));
        assertThat(files()).containsAll(before).doesNotContain(expired.path());
    }

    private static void rename(StoredSet set, String file) throws IOException {
        Files.move(set.path().resolve(file), set.path().resolve(file + ".enc"));
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> paths = Files.walk(volume)) {
            return paths.toList();
        }
    }

    @Test
    void lowerKeepDeletesOnlySetsBeforeTheVerifiedOne() throws IOException {
        good("a");
        good("a");
        StoredSet verified = good("a");
        StoredSet unverified = good("a");
        StoredSet incomplete = write(State.INCOMPLETE, "a");
        archive.retainUpTo(verified, 1);
        assertRemaining(verified, unverified, incomplete);
    }

    @Test
    void renamedSetsAndAddedFilesStay() throws IOException {
        Path renamed = good("a").path();
        renamed = Files.move(renamed, renamed.resolveSibling(renamed.getFileName() + ".keep"));
        StoredSet old = good("a");
        Path added = Files.writeString(old.path().resolve("other.backup"), "not the set's");
        good("a");
        archive.retain(1, histories("a"));
        assertThat(BackupSet.verify(renamed)).hasSize(1);
        assertThat(added).exists();
        assertThat(old.path().resolve("a.backup")).doesNotExist();
    }

    @Test
    void setWithoutAReadableManifestStaysWhole() throws IOException {
        StoredSet set = write(State.UNFINISHED, "a");
        Path manifest = Files.writeString(set.path().resolve(BackupManifest.FILE), "corrupt");
        archive.next(now);
        assertThat(set.path().resolve("a.backup")).exists();
        assertThat(manifest).exists();
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void linkToASetElsewhereIsNeitherDeletedNorCounted() throws IOException {
        StoredSet own = good("a");
        StoredSet link = good("a");
        StoredSet newest = good("a");
        Files.createSymbolicLink(link.path(), Files.move(link.path(), scratch.resolve("moved")));
        archive.retain(2, histories("a"));
        assertRemaining(own, link, newest);
    }

    @Test
    void setThatCannotBeDeletedIsReportedAndStopsNoOtherDeletion() throws IOException {
        good("a");
        StoredSet stuck = good("a");
        StoredSet newest = good("a");
        Path lock = stuck.path().resolve(BackupSetLock.FILE);
        Files.deleteIfExists(lock);
        Files.createDirectories(lock.resolve("not empty"));

        assertThatIOException()
                .isThrownBy(() -> archive.retain(1, histories("a")))
                .withMessageContaining(stuck.path().toString());
        assertRemaining(stuck, newest);
    }
}
