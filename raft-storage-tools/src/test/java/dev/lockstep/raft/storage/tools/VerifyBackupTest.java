package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.BackupSet;
import dev.lockstep.raft.runtime.backup.BackupManifest;
import dev.lockstep.raft.storage.FileStorage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VerifyBackupTest {
    private static final ClusterId CLUSTER = new ClusterId("demo");
    private static final GroupId GROUP = GroupId.of("accounts");

    @TempDir Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void filePassesOnlyIfIntact(boolean compressed) throws IOException {
        Path file = directory.resolve("any-name");
        Backup.save(backup(), file, compressed);
        var before = Tool.files(directory);
        assertVerdict(file, 0, "group 'accounts' of cluster demo");
        assertThat(Tool.files(directory)).isEqualTo(before);

        byte[] bytes = Files.readAllBytes(file);
        Tool.flip(file, bytes.length / 2);
        assertVerdict(file, 1, "is not a valid backup");
        for (int length : new int[] {0, 2, bytes.length / 2, bytes.length - 1}) {
            Files.write(file, Arrays.copyOf(bytes, length));
            assertVerdict(file, 1, "is not a valid backup");
        }
    }

    @Test
    void parentOfSetsIsRefusedWithTheNameOfASet() throws IOException {
        Path set = Files.createDirectories(directory.resolve("demo@n1/00000001"));
        Files.createFile(set.resolve(BackupManifest.FILE));
        for (Path parent : List.of(directory, directory.resolve("demo@n1"))) {
            Tool.Result result = Tool.run("verify", parent);
            assertThat(result.exit()).isEqualTo(3);
            assertThat(result.toString()).contains("Name one set, such as " + set);
        }
    }

    @Test
    void setIsCheckedAgainstItsManifest() throws IOException {
        saveSet(List.of(GROUP));
        Path manifest = directory.resolve(BackupManifest.FILE);
        var before = Tool.files(directory);
        assertVerdict(directory, 0, "checked the manifest of 1 groups");
        assertVerdict(manifest, 0, "group 'accounts'");
        assertThat(Tool.files(directory)).isEqualTo(before);

        Path file = directory.resolve("accounts.backup");
        Tool.flip(file, 40);
        assertVerdict(directory, 1, "accounts.backup is not a valid backup");
        Files.delete(file);
        assertVerdict(directory, 1, "the backup of accounts is missing");
        Tool.flip(manifest, 30);
        assertVerdict(directory, 1, "is not a valid manifest");
    }

    @Test
    void incompleteSetFails() throws IOException {
        saveSet(List.of(GROUP, GroupId.of("orders")));
        assertVerdict(directory, 1, "no backup was saved of orders");
    }

    @Test
    void filesWithoutAManifestPassWithAWarning() throws IOException {
        Backup.save(backup(), directory.resolve("a.backup"), false);
        assertVerdict(directory, 0, "has no manifest");
    }

    @Test
    void dataDirectoryThatHoldsABackupIsCheckedAsADataDirectory() throws IOException {
        FileStorage.in(directory)
                .withSegmentBytes(256 << 10)
                .open(CLUSTER, NodeId.of("n1"))
                .close();
        Backup.save(backup(), directory.resolve("a.backup"), false);
        assertVerdict(directory, 0, "node n1 of cluster demo");
    }

    private void saveSet(List<GroupId> groups) throws IOException {
        try (BackupSet set = BackupSet.open(directory, CLUSTER, groups)) {
            set.save(GROUP, backup(), true);
            if (set.missing().isEmpty()) {
                set.complete(List.of());
            }
        }
    }

    private InputStream backup() throws IOException {
        try (InputStream in = getClass().getResourceAsStream("backup-v1.hex")) {
            String hex = new String(in.readAllBytes(), StandardCharsets.US_ASCII);
            return new ByteArrayInputStream(HexFormat.of().parseHex(hex.replace("\n", "")));
        }
    }

    private static void assertVerdict(Path path, int exit, String text) {
        Tool.Result result = Tool.run("verify", path);
        assertThat(result.exit()).as(result.toString()).isEqualTo(exit);
        assertThat(result.out()).contains(text);
    }
}
