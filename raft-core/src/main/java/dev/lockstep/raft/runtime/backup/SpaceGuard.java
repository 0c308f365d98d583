package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.LogStore;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * Keeps the backups that a host writes to a directory out of the {@linkplain
 * LogStore.Volume#reservedBytes space that its storage needs}. It measures again as the files grow,
 * because the log and other writers use the volume too. Thread-safe.
 */
public final class SpaceGuard {
    private static final int MIB = 1 << 20;

    /** Even the smallest file takes a block. */
    private static final int FILE_BYTES = 4096;

    private final Path directory;
    private long uncheckedBytes = MIB;

    /** Measures the volumes of a host's storage. */
    @FunctionalInterface
    public interface Volumes {
        List<LogStore.Volume> measure() throws IOException;
    }

    /** A backup that is read directly from a host in this process. */
    public static final class LocalSource extends FilterInputStream {
        private final long bytes;
        private final Volumes volumes;

        public LocalSource(InputStream in, long bytes, Volumes volumes) {
            super(in);
            this.bytes = bytes;
            this.volumes = volumes;
        }
    }

    public SpaceGuard(Path directory) {
        this.directory = directory;
    }

    /**
     * Wraps a file in the directory that receives a backup. Only a {@link LocalSource} is checked.
     *
     * @throws DiskFullException here or from a write, if the file would take reserved space
     */
    public OutputStream watch(InputStream in, OutputStream file, boolean gzip) throws IOException {
        if (!(in instanceof LocalSource source)) {
            return file;
        }
        long knownBytes = gzip ? 0 : source.bytes;
        charge(source.volumes, Math.max(FILE_BYTES, knownBytes), knownBytes);
        return new FilterOutputStream(file) {
            @Override
            public void write(byte[] bytes, int from, int count) throws IOException {
                charge(source.volumes, count, count);
                out.write(bytes, from, count);
            }
        };
    }

    /** Measures once per MiB, also over many small files: a measurement visits every group. */
    private synchronized void charge(Volumes volumes, long bytes, long neededBytes)
            throws DiskFullException {
        uncheckedBytes += bytes;
        if (uncheckedBytes >= MIB) {
            check(volumes, neededBytes);
            uncheckedBytes = 0;
        }
    }

    private void check(Volumes volumes, long neededBytes) throws DiskFullException {
        List<LogStore.Volume> measured;
        try {
            measured = volumes.measure();
        } catch (IOException e) {
            return; // a host whose storage has failed is in most need of this backup
        }
        long reservedBytes = 0;
        long usableBytes = Long.MAX_VALUE;
        for (LogStore.Volume volume : measured) {
            Path storage = volume.directory();
            if (storage != null && Directories.shareSpace(storage, directory)) {
                reservedBytes += volume.reservedBytes();
                usableBytes = Math.min(usableBytes, volume.usableBytes());
            }
        }
        if (usableBytes - reservedBytes < neededBytes) {
            throw new DiskFullException(
                    String.format(
                            Locale.ROOT,
                            "the backup does not fit in %s: that volume also holds this host's"
                                    + " storage, which needs %,d MiB of the %,d MiB that are free."
                                    + " The backup was not saved. Use another volume for backups,"
                                    + " or free space on this one.",
                            directory,
                            reservedBytes / MIB,
                            usableBytes / MIB));
        }
    }
}
