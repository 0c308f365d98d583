package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.spi.Directories;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/** Writes a backup to a temporary file, syncs and validates it, then renames it into place. */
final class BackupWriter {
    private BackupWriter() {}

    static void write(Path file, BackupHeader header, ReplicaData content) throws IOException {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new RefusedException(
                    file + " already exists. Nothing was written. Choose a new file name.");
        }
        Path temporary = file.resolveSibling(file.getFileName() + ".unfinished");
        Files.deleteIfExists(temporary); // never write through a leftover link
        try {
            try (FileOutputStream raw = new FileOutputStream(temporary.toFile())) {
                CRC32C crc = new CRC32C();
                DataOutputStream out =
                        new DataOutputStream(
                                new CheckedOutputStream(
                                        new BufferedOutputStream(raw, 1 << 18), crc));
                header.writeTo(out);
                body(header, content, out);
                out.flush();
                out.writeLong(raw.getChannel().position() + BackupHeader.TRAILER_BYTES);
                out.writeInt((int) crc.getValue());
                out.flush();
                raw.getChannel().force(true);
            }
            BackupReader unused = BackupReader.open(temporary);
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException | RuntimeException e) {
            Files.deleteIfExists(temporary);
            throw e;
        }
        Path parent = file.toAbsolutePath().getParent();
        if (parent != null) {
            Directories.sync(parent);
        }
    }

    private static void body(BackupHeader header, ReplicaData content, DataOutputStream out)
            throws IOException {
        if (header.snapshotBytes() > 0) {
            try (InputStream in = content.openSnapshot()) {
                in.transferTo(out);
            }
        }
        content.entries(
                entries -> {
                    for (Entry entry : entries) {
                        out.writeByte(entry.kind().code());
                        out.writeLong(entry.term());
                        out.writeLong(entry.index());
                        out.writeLong(entry.timestampMillis());
                        out.writeInt(entry.payload().size());
                        out.write(entry.payload().toByteArray());
                    }
                });
    }
}
