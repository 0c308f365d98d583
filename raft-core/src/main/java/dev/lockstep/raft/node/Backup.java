package dev.lockstep.raft.node;

import dev.lockstep.raft.runtime.backup.BackupFile;
import dev.lockstep.raft.runtime.backup.BackupReader;
import dev.lockstep.raft.runtime.backup.BackupStream;
import dev.lockstep.raft.runtime.backup.Gzip;
import dev.lockstep.raft.runtime.backup.SpaceGuard;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.ZipException;

/**
 * A backup from {@link RaftGroup#backup}, which can be read once. {@code lockstep storage restore}
 * creates a new cluster from it.
 *
 * <p>It holds a snapshot file open, and so keeps that file's disk space in use until it is closed.
 * The replica never waits for it, and may take further snapshots or close in the meantime.
 *
 * <p>Reading blocks and uses constant memory. Read on a thread of your own, never in a callback on
 * a host thread. Any thread may call {@link #close}.
 */
public final class Backup implements AutoCloseable {
    private final BackupStream stream;
    private final SpaceGuard.Volumes volumes;
    private final AtomicBoolean consumed = new AtomicBoolean();

    Backup(BackupStream stream, SpaceGuard.Volumes volumes) {
        this.stream = stream;
        this.volumes = volumes;
    }

    /** Returns the backup's origin, position and size. Does not block. */
    public BackupInfo info() {
        return BackupInfo.of(stream.header(), stream.bytes());
    }

    /**
     * Returns the uncompressed backup, which is {@link BackupInfo#bytes} long. If the snapshot is
     * corrupt, a read fails before the end. Closing the stream closes this backup.
     *
     * @throws IllegalStateException if this backup has been read before
     */
    public InputStream stream() {
        if (consumed.getAndSet(true)) {
            throw new IllegalStateException("a backup can be read only once; take a new one");
        }
        return new SpaceGuard.LocalSource(stream, stream.bytes(), volumes);
    }

    /**
     * Writes this backup to a stream, which is flushed and left open.
     *
     * @param gzip whether to compress the output
     * @throws IOException if reading or writing fails; a restore refuses partial output
     * @throws IllegalStateException if this backup has been read before
     */
    public void writeTo(OutputStream out, boolean gzip) throws IOException {
        try (InputStream in = stream()) {
            Gzip.copy(in, out, gzip);
        }
    }

    /**
     * Writes this backup to a new file, with the guarantees and failures of {@link #save}.
     *
     * @param gzip whether to compress the file
     * @throws IllegalStateException if this backup has been read before
     */
    public BackupInfo saveTo(Path file, boolean gzip) throws IOException {
        return create(
                file,
                out -> {
                    try (InputStream in = stream()) {
                        Gzip.copy(in, guard(file).watch(in, out, gzip), gzip);
                    }
                });
    }

    /**
     * Stores a received backup in a new file, which gets its name only after it has been synced,
     * read back and verified. Until then it is named {@code FILE.RANDOM.unfinished}.
     *
     * @param in a plain or compressed backup; the caller closes the stream
     * @param gzip whether to compress the file
     * @throws java.nio.file.FileAlreadyExistsException if the file exists; it is left unchanged
     * @throws dev.lockstep.raft.model.DiskFullException if {@code in} is the {@link #stream} of a
     *     backup, and the file would take space that the storage of its host needs
     * @throws IOException if the backup is truncated or corrupt, I/O fails, or the thread is
     *     interrupted; the temporary file is deleted
     */
    public static BackupInfo save(InputStream in, Path file, boolean gzip) throws IOException {
        try {
            return create(
                    file,
                    out -> Gzip.copy(Gzip.decode(in), guard(file).watch(in, out, gzip), gzip));
        } catch (EOFException | ZipException e) {
            throw new IOException(
                    "the received backup is truncated or corrupt ("
                            + e
                            + "). Nothing was written. Take it again.",
                    e);
        }
    }

    /**
     * Reads a whole backup file, plain or compressed, and checks it as a restore does.
     *
     * @throws IOException if the file is unreadable, truncated or corrupt
     */
    public static BackupInfo verify(Path file) throws IOException {
        BackupReader reader = BackupReader.open(file);
        return BackupInfo.of(reader.header(), reader.bytes());
    }

    private static SpaceGuard guard(Path file) {
        return new SpaceGuard(Objects.requireNonNull(file.toAbsolutePath().getParent()));
    }

    private static BackupInfo create(Path file, BackupFile.Content content) throws IOException {
        BackupFile.Saved saved = BackupFile.create(file, content);
        return BackupInfo.of(saved.header(), saved.bytes());
    }

    /** Releases the snapshot file. Further reads fail. Closing again has no effect. */
    @Override
    public void close() {
        stream.close();
    }
}
