package dev.lockstep.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.lockstep.raft.Fsyncs;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.backup.BackupManifest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class BackupSetTest {
    private static final GroupId A = GroupId.of("a");
    private static final GroupId B = GroupId.of("b");

    @TempDir Path root;
    private Path directory;

    @BeforeEach
    void chooseDirectory() throws IOException {
        root = root.toRealPath();
        directory = root.resolve("sets/one");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "directories cannot be synced")
    void manifestIsDurableBeforeTheFirstFileAndAfterTheLast() throws Throwable {
        InputStream a = backup("c", "a", 1);
        List<String> steps =
                Fsyncs.during(
                        root,
                        () -> {
                            try (BackupSet set = open(A)) {
                                set.save(A, a, false);
                                set.complete(List.of());
                            }
                        });
        String manifest = "write manifest, sync manifest, sync sets/one";
        assertThat(
                        String.join(", ", steps)
                                .replace("sets/one/backup-set.journal", "journal")
                                .replaceAll("sets/one/backup-set[\\w.]+", "manifest")
                                .replaceAll("sets/one/a[\\w.]+", "a"))
                .isEqualTo(
                        String.join(
                                ", ",
                                "sync ., sync sets",
                                manifest,
                                "write a, sync a",
                                "write journal, sync journal, sync sets/one",
                                "sync sets/one", // the backup's name
                                manifest));
    }

    @Test
    void onlyNamesThatFailOnWindowsOrMacOsAreEscaped() throws IOException {
        saveAll("aB", "Ab", "ab", "aux", "NUL.x", "Orders", "dot.");
        assertThat(BackupSet.verify(directory)).hasSize(7);
        assertThat(backupNames())
                .containsExactlyInAnyOrder(
                        "aB+2", "Ab+1", "ab+0", "aux+0", "NUL+x+7", "Orders", "dot.");
    }

    @Test
    void portNamesAreEscapedOnlyWithOneDigit() throws IOException {
        saveAll("com1", "lpt9.x", "com10", "com.example", "lpt");
        assertThat(backupNames())
                .containsExactlyInAnyOrder("com1+0", "lpt9+x+0", "com10", "com.example", "lpt");
    }

    @Test
    void setWithOnlyEscapedNamesIsNotReplacedByAnotherCluster() throws IOException {
        saveAll("aux", "eu", "EU");
        ClusterId other = new ClusterId("other");
        assertThatIOException()
                .isThrownBy(() -> BackupSet.open(directory, other, List.of(A)).close())
                .withMessageContaining("of cluster c");
        assertThat(BackupSet.verify(directory)).hasSize(3);
    }

    @Test
    void resumedSetKeepsItsFileNamesWhenATwinIsAdded() throws IOException {
        GroupId twin = GroupId.of("A");
        try (BackupSet set = open(A)) {
            set.save(A, backup("c", "a", 1), false);
        }
        try (BackupSet set = open(twin)) {
            assertThat(set.missing()).containsExactly(twin);
            assertThat(set.confirmSource(backup("c", "a", 1))).isTrue();
            set.save(twin, backup("c", "A", 1), false);
            set.complete(List.of());
        }
        assertThat(BackupSet.verify(directory)).hasSize(2);
        assertThat(backupNames()).containsExactlyInAnyOrder("a", "A+1");
    }

    @Test
    void unfinishedFileWithAnEscapedNameIsDeletedOnResuming() throws IOException {
        open(GroupId.of("aux")).close();
        Path left = Files.createFile(directory.resolve("aux+0.backup.0123abcd.unfinished"));
        open(GroupId.of("aux")).close();
        assertThat(left).doesNotExist();
    }

    private void saveAll(String... names) throws IOException {
        try (BackupSet set = open(Stream.of(names).map(GroupId::of).toArray(GroupId[]::new))) {
            for (String name : names) {
                set.save(GroupId.of(name), backup("c", name, 1), false);
            }
            set.complete(List.of());
        }
    }

    private List<String> backupNames() throws IOException {
        return BackupManifest.backupsIn(directory).stream()
                .map(file -> file.getFileName().toString().replace(".backup", ""))
                .toList();
    }

    @Test
    void interruptedSetIsIncompleteUntilARerunCompletesIt() throws IOException {
        saveOnlyA();
        assertInvalid("no backup was saved of b");
        try (BackupSet set = open(A)) {
            assertThat(set.kept()).extracting(BackupInfo::group).containsExactly(A);
            assertThat(set.missing()).containsExactly(B);
            assertThat(set.confirmSource(backup("c", "a", 1))).isTrue();
            assertThatIllegalStateException().isThrownBy(() -> set.complete(List.of()));
            set.save(B, backup("c", "b", 1), true);
            assertInvalid("did not complete");
            set.complete(List.of());
        }
        assertThat(BackupSet.verify(directory)).extracting(BackupInfo::group).containsExactly(A, B);
    }

    @Test
    void savingAGroupDoesNotRewriteTheManifest() throws IOException {
        Path manifest = directory.resolve("backup-set.manifest");
        try (BackupSet set = open(A, B)) {
            String initial = Files.readString(manifest);
            set.save(A, backup("c", "a", 1), false);
            set.save(B, backup("c", "b", 1), false);
            assertThat(Files.readString(manifest)).isEqualTo(initial);
            set.complete(List.of());
        }
        assertThat(directory.resolve("backup-set.journal")).doesNotExist();
        assertThat(BackupSet.verify(directory)).hasSize(2);
    }

    @Test
    void tornJournalRecordLosesNoOtherFile() throws IOException {
        Path journal = directory.resolve("backup-set.journal");
        try (BackupSet set = open(A, B)) {
            Files.writeString(journal, "\nb 1000 13");
            set.save(A, backup("c", "a", 1), false);
        }
        Files.writeString(journal, Files.readString(journal) + "\nb 1000 130 423e6ec3 checksum 0");
        assertInvalid("no backup was saved of b");
        try (BackupSet set = open(A, B)) {
            assertThat(set.kept()).extracting(BackupInfo::group).containsExactly(A);
        }
    }

    @Test
    void setIsNotResumedByAnotherCluster() throws IOException {
        saveOnlyA();
        assertThatIOException()
                .isThrownBy(() -> BackupSet.open(directory, new ClusterId("other"), List.of(A)))
                .withMessageContaining("of cluster c");
        try (BackupSet set = open(A, B)) {
            InputStream b = backup("c", "b", 2);
            assertThatIllegalStateException().isThrownBy(() -> set.save(B, b, false));
            assertThat(set.confirmSource(backup("c", "a", 2))).isFalse();
            assertThatIllegalStateException().isThrownBy(() -> set.save(B, b, false));
        }
    }

    @Test
    void backupOfAnotherGroupOrClusterIsNotStored() throws IOException {
        try (BackupSet set = open(A)) {
            for (InputStream wrong : List.of(backup("c", "b", 1), backup("other", "a", 1))) {
                assertThatIOException().isThrownBy(() -> set.save(A, wrong, false));
            }
            assertThat(set.missing()).containsExactly(A);
            assertThat(set.file(A)).doesNotExist();
        }
    }

    @Test
    void completeSetIsNotMistakenForANewOne() throws IOException {
        saveBoth();
        assertThatIOException().isThrownBy(() -> open(A, B)).withMessageContaining("complete");
        Files.delete(directory.resolve("a.backup"));
        assertInvalid("the backup of a is missing");
        assertThatIOException().isThrownBy(() -> open(A, B)).withMessageContaining("complete");
        Files.delete(directory.resolve("b.backup"));
        saveBoth();
    }

    @Test
    void fileThatTheManifestDoesNotRecordIsNeverAdopted() throws IOException {
        saveOnlyA();
        Files.copy(backup("c", "b", 1), directory.resolve("b.backup"));
        assertThatIOException().isThrownBy(() -> open(A, B)).withMessageContaining("b.backup");
        Files.delete(directory.resolve("backup-set.manifest"));
        assertThatIOException().isThrownBy(() -> open(A, B)).withMessageContaining("a.backup");
    }

    @Test
    void replacedFileIsDetected() throws IOException {
        saveBoth();
        Files.write(directory.resolve("b.backup"), backup("c", "b", 2).readAllBytes());
        assertInvalid("b.backup is not a file of this set");
    }

    @Test
    void everyTruncationOrChangeOfTheManifestIsDetected() throws IOException {
        saveBoth();
        Path manifest = directory.resolve("backup-set.manifest");
        byte[] intact = Files.readAllBytes(manifest);
        for (int i = 0; i < intact.length; i++) {
            Files.write(manifest, Arrays.copyOf(intact, i));
            assertInvalid("not a valid manifest");
            byte[] changed = intact.clone();
            changed[i] ^= 1;
            Files.write(manifest, changed);
            assertInvalid("not a valid manifest");
        }
    }

    @Test
    void manifestKeepsItsFormat() throws IOException {
        try (BackupSet set = open(A, B)) {
            set.save(A, backup("c", "a", 1), false);
            set.leaveOut(B);
            set.complete(List.of("two\nlines"));
        }
        assertThat(directory.resolve("backup-set.manifest"))
                .hasContent(
                        """
                        lockstep-backup-set 1
                        cluster c
                        state complete
                        group a 1000 130 423e6ec3
                        warning group b was not saved and has been left out
                        warning two?lines
                        checksum 1bcad7b1
                        """);
    }

    @Test
    void emptySetIsNeverComplete() throws IOException {
        try (BackupSet set = open()) {
            assertThatIllegalStateException().isThrownBy(() -> set.complete(List.of()));
        }
        assertInvalid("did not complete");
    }

    @Test
    void secondWriterIsRefused() throws IOException {
        try (BackupSet first = open(A)) {
            assertThat(first.missing()).containsExactly(A);
            assertThatIOException()
                    .isThrownBy(() -> open(A))
                    .withMessageContaining("another backup");
        }
        open(A).close();
    }

    private void saveOnlyA() throws IOException {
        try (BackupSet set = open(A, B)) {
            set.save(A, backup("c", "a", 1), false);
        }
    }

    private void saveBoth() throws IOException {
        try (BackupSet set = open(A, B)) {
            set.save(A, backup("c", "a", 1), false);
            set.save(B, backup("c", "b", 1), false);
            set.complete(List.of());
        }
    }

    private void assertInvalid(String reason) {
        assertThatIOException()
                .isThrownBy(() -> BackupSet.verify(directory))
                .withMessageContaining(reason);
    }

    private BackupSet open(GroupId... groups) throws IOException {
        return BackupSet.open(directory, new ClusterId("c"), List.of(groups));
    }

    private InputStream backup(String cluster, String group, long history) throws IOException {
        return new ByteArrayInputStream(EmptyBackup.of(root, cluster, group, history));
    }
}
