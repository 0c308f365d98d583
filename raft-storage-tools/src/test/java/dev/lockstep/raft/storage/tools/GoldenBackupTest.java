package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupReader;
import dev.lockstep.raft.runtime.backup.BackupWriter;
import dev.lockstep.raft.runtime.backup.ReplicaData;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The bytes of a backup of version 1 as they were when the format was made. Run with {@code
 * -Dgolden.rewrite=true} to write them anew, which is right only for a version that nobody has used
 * yet.
 */
class GoldenBackupTest {
    private static final String GOLDEN = "backup-v1.hex";
    private static final int LINE_BYTES = 32;
    private static final GroupId GROUP = GroupId.of("accounts");
    private static final Membership MEMBERS =
            Membership.ofVoters(
                    List.of(new ReplicaId(NodeId.of("n1"), new UUID(0x4001, 1L << 63))));

    private static final SnapshotMeta SNAPSHOT =
            new SnapshotMeta(new LogPosition(2, 7), 0, MEMBERS, 1_700_000_000_007L);

    private static final List<Entry> ENTRIES =
            List.of(
                    new Entry(2, 8, EntryKind.COMMAND, 1_700_000_000_008L, Payload.of("eight")),
                    new Entry(3, 9, EntryKind.NO_OP, 1_700_000_000_009L, Payload.EMPTY));

    @TempDir Path directory;

    private static byte[] snapshot() throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        SnapshotWriter writer = new SnapshotWriter(file, GROUP, SNAPSHOT);
        writer.section(SnapshotSection.APPLICATION).write(new byte[] {1, 2, 3});
        var unused = writer.finish();
        return file.toByteArray();
    }

    private static BackupHeader header() throws IOException {
        return new BackupHeader(
                1_700_000_000_100L,
                new ClusterId("demo"),
                NodeId.of("n1"),
                GROUP,
                new UUID(7, 8),
                4,
                new LogPosition(3, 9),
                MEMBERS,
                snapshot().length,
                ENTRIES.size());
    }

    private static final class Kept implements ReplicaData {
        @Override
        public @Nullable SnapshotMeta snapshot() {
            return SNAPSHOT;
        }

        @Override
        public InputStream openSnapshot() throws IOException {
            return new ByteArrayInputStream(GoldenBackupTest.snapshot());
        }

        @Override
        public void entries(EntryConsumer taker) throws IOException {
            taker.accept(ENTRIES);
        }
    }

    private String golden() throws IOException {
        try (InputStream in = getClass().getResourceAsStream(GOLDEN)) {
            return new String(in.readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    @Test
    void backupMatchesTheGoldenFile() throws IOException {
        Path file = directory.resolve("backup");
        BackupWriter.write(file, header(), new Kept());
        String hex =
                HexFormat.of()
                        .formatHex(Files.readAllBytes(file))
                        .replaceAll("(.{" + 2 * LINE_BYTES + "})", "$1\n")
                        .concat("\n");
        if (Boolean.getBoolean("golden.rewrite")) {
            Files.writeString(
                    Path.of(
                            "src/test/resources",
                            getClass().getPackageName().replace('.', '/'),
                            GOLDEN),
                    hex);
        }
        assertThat(hex).isEqualTo(golden());
    }

    @Test
    void anOldBackupStaysReadable() throws IOException {
        Path file = directory.resolve("old");
        Files.write(file, HexFormat.of().parseHex(golden().replace("\n", "")));
        BackupReader reader = BackupReader.open(file);
        assertThat(reader.header()).isEqualTo(header());
        assertThat(reader.snapshot()).isEqualTo(SNAPSHOT);
        try (InputStream in = reader.openSnapshot()) {
            assertThat(in.readAllBytes()).isEqualTo(snapshot());
        }
        List<Entry> entries = new ArrayList<>();
        reader.entries(entries::addAll);
        assertThat(entries).isEqualTo(ENTRIES);
    }
}
