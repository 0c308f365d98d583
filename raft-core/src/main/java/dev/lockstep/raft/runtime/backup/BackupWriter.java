package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.model.Entry;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/** Encodes a backup in the format described at {@link BackupHeader}. Not thread-safe. */
public final class BackupWriter {
    private static final int ENTRY_HEADER_BYTES = 1 + 3 * Long.BYTES + Integer.BYTES;

    private final CRC32C crc = new CRC32C();
    private final DataOutputStream out;
    private long bytes;

    /** Writes the header. */
    BackupWriter(OutputStream target, BackupHeader header) throws IOException {
        out = new DataOutputStream(new CheckedOutputStream(target, crc));
        header.writeTo(out);
        bytes = out.size() + header.snapshotBytes() + BackupHeader.TRAILER_BYTES;
    }

    /** Writes a replica's data to a new, verified file. */
    public static void write(Path file, BackupHeader header, ReplicaData content)
            throws IOException {
        BackupFile.create(
                file,
                target -> {
                    BackupWriter writer = new BackupWriter(target, header);
                    if (header.snapshotBytes() > 0) {
                        try (InputStream in = content.openSnapshot()) {
                            in.transferTo(writer.snapshot());
                        }
                    }
                    content.entries(writer::append);
                    writer.finish();
                });
    }

    /** Returns the size that the finished backup has if no more entries are appended. */
    long bytes() {
        return bytes;
    }

    /** Returns the target for the snapshot file, which precedes the entries. */
    OutputStream snapshot() {
        return out;
    }

    private void append(List<Entry> entries) throws IOException {
        for (Entry entry : entries) {
            out.writeByte(entry.kind().code());
            out.writeLong(entry.term());
            out.writeLong(entry.index());
            out.writeLong(entry.timestampMillis());
            out.writeInt(entry.payload().size());
            out.write(entry.payload().toByteArray());
            bytes += (long) ENTRY_HEADER_BYTES + entry.payload().size();
        }
    }

    /** Writes the trailer, which marks the backup as complete. */
    void finish() throws IOException {
        out.writeLong(bytes);
        out.writeInt((int) crc.getValue());
    }
}
