package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.SnapshotReader;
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
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * Reads a plain or compressed backup after validating all of it, including the snapshot and every
 * entry.
 */
public final class BackupReader implements ReplicaData {
    private final Path file;
    private final BackupHeader header;
    private final long headerBytes;
    private final long bytes;
    private final int checksum;
    private @Nullable SnapshotMeta snapshot;
    private LogPosition last = LogPosition.ZERO;

    private record Trailer(long bytes, int checksum) {}

    private BackupReader(Path file, BackupHeader header, long headerBytes, Trailer trailer) {
        this.file = file;
        this.header = header;
        this.headerBytes = headerBytes;
        this.bytes = trailer.bytes();
        this.checksum = trailer.checksum();
    }

    /**
     * Opens and validates a backup.
     *
     * @throws IOException if the file is not a valid backup
     */
    public static BackupReader open(Path file) throws IOException {
        Trailer trailer = verifyChecksum(file);
        try (CountingStream counted = new CountingStream(file)) {
            DataInputStream in = new DataInputStream(counted);
            BackupReader reader =
                    new BackupReader(file, BackupHeader.readFrom(in), counted.read, trailer);
            reader.check();
            return reader;
        } catch (EOFException | IllegalArgumentException e) {
            throw corrupt(file, "it is malformed (" + e + ")");
        }
    }

    /**
     * Reads the header at the start of a plain or compressed backup, without verifying it.
     *
     * @throws IOException if the stream does not start with a header
     */
    public static BackupHeader peek(InputStream in) throws IOException {
        try {
            return BackupHeader.readFrom(new DataInputStream(Gzip.decode(in)));
        } catch (EOFException | IllegalArgumentException e) {
            throw new IOException("the received backup is truncated or corrupt (" + e + ")", e);
        }
    }

    public Path file() {
        return file;
    }

    /** Returns the checksum of the uncompressed content. */
    public int checksum() {
        return checksum;
    }

    /** Returns the uncompressed size. */
    public long bytes() {
        return bytes;
    }

    public BackupHeader header() {
        return header;
    }

    @Override
    public @Nullable SnapshotMeta snapshot() {
        return snapshot;
    }

    @Override
    public InputStream openSnapshot() throws IOException {
        InputStream in = openAt(file, headerBytes);
        return new BoundedStream(in, header.snapshotBytes());
    }

    @Override
    public void entries(EntryConsumer consumer) throws IOException {
        try (EntryCursor cursor = openEntries()) {
            for (Entry entry = cursor.next(); entry != null; entry = cursor.next()) {
                consumer.accept(List.of(entry));
            }
        }
    }

    /** Opens the entries after the snapshot. */
    public EntryCursor openEntries() throws IOException {
        if (header.entries() == 0) {
            return () -> null; // skipping the snapshot would read all of it
        }
        CountingStream counted = new CountingStream(file);
        try {
            counted.skipNBytes(headerBytes + header.snapshotBytes());
        } catch (IOException e) {
            counted.close();
            throw e;
        }
        return new EntryCursor() {
            private final DataInputStream in = new DataInputStream(counted);
            private long left = header.entries();

            @Override
            public @Nullable Entry next() throws IOException {
                if (left <= 0) {
                    return null;
                }
                left--;
                int code = in.readByte();
                long term = in.readLong();
                long index = in.readLong();
                long timestampMillis = in.readLong();
                int size = in.readInt();
                if (size < 0 || size > bytes - BackupHeader.TRAILER_BYTES - counted.read) {
                    throw corrupt(file, "invalid entry size " + size);
                }
                Payload payload = Payload.wrap(in.readNBytes(size));
                return new Entry(term, index, EntryKind.ofCode(code), timestampMillis, payload);
            }

            @Override
            public void close() throws IOException {
                in.close();
            }
        };
    }

    private void check() throws IOException {
        if (header.snapshotBytes() > 0) {
            try (InputStream in = openSnapshot()) {
                SnapshotReader reader = new SnapshotReader(in, "the snapshot in " + file);
                SnapshotId id = reader.finish();
                if (!reader.group().equals(header.group())
                        || id.bytes() != header.snapshotBytes()) {
                    throw corrupt(
                            file,
                            "its snapshot at " + id.position() + " does not match the header");
                }
                if (reader.meta().byReference()) {
                    throw corrupt(file, "its snapshot holds no state");
                }
                snapshot = reader.meta();
            }
        }
        last = base();
        entries(
                entries -> {
                    for (Entry entry : entries) {
                        if (entry.index() != last.index() + 1 || entry.term() < last.term()) {
                            throw corrupt(
                                    file, "entry " + entry.position() + " cannot follow " + last);
                        }
                        last = entry.position();
                    }
                });
        if (!last.equals(header.last()) || header.term() < last.term()) {
            throw corrupt(file, "it ends at " + last + " instead of " + header.last());
        }
    }

    /** Reads the whole file, because a compressed one reveals its size only at its end. */
    private static Trailer verifyChecksum(Path file) throws IOException {
        int held = BackupHeader.TRAILER_BYTES;
        byte[] part = new byte[1 << 16];
        ByteBuffer fields = ByteBuffer.wrap(part);
        CRC32C crc = new CRC32C();
        try (InputStream in = openAt(file, 0)) {
            long size = in.readNBytes(part, 0, held);
            if (size < held) {
                throw corrupt(file, "it has only " + size + " bytes");
            }
            if (fields.getLong(0) != BackupHeader.MAGIC) {
                throw corrupt(file, "it does not start with the backup signature");
            }
            int count;
            while ((count = in.readNBytes(part, held, part.length - held)) > 0) {
                crc.update(part, 0, count);
                System.arraycopy(part, count, part, 0, held); // these may be the trailer
                size += count;
            }
            crc.update(part, 0, Long.BYTES);
            if (fields.getLong(0) != size || fields.getInt(Long.BYTES) != (int) crc.getValue()) {
                throw corrupt(file, "checksum mismatch; it is truncated or corrupt");
            }
            return new Trailer(size, (int) crc.getValue());
        } catch (EOFException | ZipException e) {
            throw corrupt(file, "its compressed data is truncated or corrupt (" + e + ")");
        }
    }

    private static InputStream openAt(Path file, long offset) throws IOException {
        InputStream in = Files.newInputStream(file);
        try {
            in = Gzip.decode(in);
            in.skipNBytes(offset);
            return in;
        } catch (IOException e) {
            in.close();
            throw e;
        }
    }

    private static IOException corrupt(Path file, String what) {
        return new IOException(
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
            in = openAt(file, 0);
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
