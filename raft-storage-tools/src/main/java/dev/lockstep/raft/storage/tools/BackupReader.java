package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.SnapshotReader;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads a backup after validating all of it, including the snapshot and every entry. */
final class BackupReader implements ReplicaData {
    private static final int BUFFER_BYTES = 1 << 18;

    private final Path file;
    private final BackupHeader header;
    private final long headerBytes;
    private @Nullable SnapshotMeta snapshot;
    private LogPosition last = LogPosition.ZERO;

    private BackupReader(Path file, BackupHeader header, long headerBytes) {
        this.file = file;
        this.header = header;
        this.headerBytes = headerBytes;
    }

    /**
     * Opens and validates a backup.
     *
     * @throws RefusedException if the file is not a valid backup
     */
    static BackupReader open(Path file) throws IOException {
        verifyChecksum(file);
        try (CountingStream counted = new CountingStream(file)) {
            DataInputStream in = new DataInputStream(counted);
            BackupReader reader = new BackupReader(file, BackupHeader.readFrom(in), counted.read);
            reader.check();
            return reader;
        } catch (EOFException | IllegalArgumentException e) {
            throw damaged(file, "it is malformed (" + e + ")");
        }
    }

    BackupHeader header() {
        return header;
    }

    @Override
    public @Nullable SnapshotMeta snapshot() {
        return snapshot;
    }

    @Override
    public InputStream openSnapshot() throws IOException {
        InputStream in = new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES);
        in.skipNBytes(headerBytes);
        return new BoundedStream(in, header.snapshotBytes());
    }

    @Override
    public void entries(EntryConsumer consumer) throws IOException {
        try (CountingStream counted = new CountingStream(file)) {
            counted.skipNBytes(headerBytes + header.snapshotBytes());
            DataInputStream in = new DataInputStream(counted);
            long end = Files.size(file) - BackupHeader.TRAILER_BYTES;
            for (long i = 0; i < header.entries(); i++) {
                int code = in.readByte();
                long term = in.readLong();
                long index = in.readLong();
                long timestampMillis = in.readLong();
                int size = in.readInt();
                if (size < 0 || size > end - counted.read) {
                    throw damaged(file, "invalid entry size " + size);
                }
                byte[] payload = in.readNBytes(size);
                consumer.accept(
                        List.of(
                                new Entry(
                                        term,
                                        index,
                                        EntryKind.ofCode(code),
                                        timestampMillis,
                                        Payload.wrap(payload))));
            }
        }
    }

    private void check() throws IOException {
        if (header.snapshotBytes() > 0) {
            try (InputStream in = openSnapshot()) {
                SnapshotReader reader = new SnapshotReader(in, "the snapshot in " + file);
                SnapshotId id = reader.finish();
                if (!reader.group().equals(header.group())
                        || id.bytes() != header.snapshotBytes()) {
                    throw damaged(
                            file,
                            "its snapshot at " + id.position() + " does not match the header");
                }
                snapshot = reader.meta();
            }
        }
        last = base();
        entries(
                entries -> {
                    for (Entry entry : entries) {
                        if (entry.index() != last.index() + 1 || entry.term() < last.term()) {
                            throw damaged(
                                    file, "entry " + entry.position() + " cannot follow " + last);
                        }
                        last = entry.position();
                    }
                });
        if (!last.equals(header.last()) || header.term() < last.term()) {
            throw damaged(file, "it ends at " + last + " instead of " + header.last());
        }
    }

    private static void verifyChecksum(Path file) throws IOException {
        CRC32C crc = new CRC32C();
        long size = Files.size(file);
        try (DataInputStream in =
                new DataInputStream(
                        new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES))) {
            if (size < Long.BYTES + BackupHeader.TRAILER_BYTES) {
                throw damaged(file, "it has only " + size + " bytes");
            }
            byte[] part = new byte[1 << 16];
            boolean first = true;
            for (long left = size - Integer.BYTES; left > 0; ) {
                int count = in.readNBytes(part, 0, (int) Math.min(part.length, left));
                if (count == 0) {
                    throw damaged(file, "it was truncated while being read");
                }
                if (first && ByteBuffer.wrap(part).getLong() != BackupHeader.MAGIC) {
                    throw damaged(file, "it does not start with the backup signature");
                }
                first = false;
                crc.update(part, 0, count);
                left -= count;
            }
            if (in.readInt() != (int) crc.getValue()) {
                throw damaged(file, "checksum mismatch");
            }
        }
    }

    private static RefusedException damaged(Path file, String what) {
        return new RefusedException(
                file
                        + " is not a valid backup: "
                        + what
                        + ". Nothing was changed. "
                        + "Its contents cannot be trusted; use another backup.");
    }

    /** Reads a file and counts the bytes consumed. */
    private static final class CountingStream extends InputStream {
        private final InputStream in;
        long read;

        CountingStream(Path file) throws IOException {
            in = new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES);
        }

        @Override
        public int read() throws IOException {
            int value = in.read();
            read += value < 0 ? 0 : 1;
            return value;
        }

        @Override
        public int read(byte[] target, int from, int count) throws IOException {
            int got = in.read(target, from, count);
            read += Math.max(0, got);
            return got;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }

    /** Reads at most a given number of bytes from a stream. */
    private static final class BoundedStream extends FilterInputStream {
        private long left;

        BoundedStream(InputStream in, long bytes) {
            super(in);
            left = bytes;
        }

        @Override
        public int read() throws IOException {
            int value = left == 0 ? -1 : super.read();
            left -= value < 0 ? 0 : 1;
            return value;
        }

        @Override
        public int read(byte[] target, int from, int count) throws IOException {
            if (left == 0 && count > 0) {
                return -1;
            }
            int got = super.read(target, from, (int) Math.min(count, left));
            left -= Math.max(0, got);
            return got;
        }
    }
}
