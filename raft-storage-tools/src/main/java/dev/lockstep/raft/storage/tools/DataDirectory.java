package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.StorageInspection;
import dev.lockstep.raft.storage.StoredDamage;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of a stopped host. It is locked until closed, so that a tool and a host never
 * use it at the same time.
 */
final class DataDirectory implements Closeable {
    private static final int VIEW_SEGMENT_BYTES = 8 << 10;

    private final Path path;
    private final Closeable lock;
    private @Nullable LogSummary summary;
    private @Nullable Path movedVolume;

    private DataDirectory(Path path, Closeable lock) {
        this.path = path;
        this.lock = lock;
    }

    /** Opens a directory with a shared lock. Creates no file, so the directory may be read-only. */
    static DataDirectory shared(Path path) throws IOException {
        checkExists(path);
        try {
            return lock(path, true);
        } catch (NoSuchFileException e) {
            return new DataDirectory(path, () -> {}); // no host has ever used it
        }
    }

    /**
     * Opens a directory whose lock the caller holds.
     *
     * @param movedVolume replaces the recorded path of the snapshot volume, unless it is null
     */
    static DataDirectory lockedElsewhere(Path path, @Nullable Path movedVolume) {
        DataDirectory directory = new DataDirectory(path, () -> {});
        directory.movedVolume = movedVolume;
        return directory;
    }

    /** Returns whether a directory belongs to a host. */
    static boolean hasIdentity(Path path) throws IOException {
        return StorageInspection.identity(OverlayDisk.of(path)) != null;
    }

    /** Opens a directory with an exclusive lock, for commands that change or retire it. */
    static DataDirectory exclusive(Path path) throws IOException {
        checkExists(path);
        return lock(path, false);
    }

    /**
     * Opens a directory on a failing disk. If the disk is not writable, falls back to a shared
     * lock, which also excludes hosts, and then to no lock and a warning.
     */
    static DataDirectory forRescue(Path path, Terminal terminal) throws IOException {
        try {
            return exclusive(path);
        } catch (RefusedException e) {
            throw e;
        } catch (IOException unwritable) {
            try {
                return shared(path);
            } catch (RefusedException e) {
                throw e;
            } catch (IOException e) {
                terminal.print(
                        "Cannot lock %s (%s). MAKE SURE THAT NO HOST IS RUNNING IN IT: "
                                + "its writes would be missing from the copy.",
                        path, e.getMessage());
                return new DataDirectory(path, () -> {});
            }
        }
    }

    private static DataDirectory lock(Path path, boolean shared) throws IOException {
        Closeable lock = StorageInspection.lock(path, shared);
        if (lock == null) {
            throw new RefusedException(
                    path
                            + " is in use: a host or another tool holds its lock. Nothing was "
                            + "read or changed. Stop the host first; the files of a running host "
                            + "cannot be read consistently.");
        }
        return new DataDirectory(path, lock);
    }

    private static void checkExists(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            List<Path> leftovers = StorageInspection.stagingLeftovers(path.toAbsolutePath());
            throw new RefusedException(
                    path
                            + " is not a directory. "
                            + (leftovers.isEmpty()
                                    ? "Name the data directory of a stopped host."
                                    : "An interrupted command left "
                                            + leftovers.get(0)
                                            + ". Repeat that command, or give it up with 'discard'."));
        }
    }

    Path path() {
        return path;
    }

    OverlayDisk view() throws IOException {
        return OverlayDisk.of(path);
    }

    /** Returns the separate snapshot directory, or null if the snapshots are beside the log. */
    @Nullable Path snapshotVolume() throws IOException {
        return movedVolume != null ? movedVolume : StorageInspection.snapshotDirectory(view());
    }

    /** Returns a view of the snapshot volume, or refuses one that a host would refuse. */
    OverlayDisk view(Path volume) throws IOException {
        OverlayDisk view =
                Files.isDirectory(volume) ? OverlayDisk.of(volume) : OverlayDisk.empty(volume);
        StorageInspection.checkSnapshotVolume(view(), identity(), view);
        return view;
    }

    /**
     * Reads the host's identity.
     *
     * @throws IOException if the identity file is missing or corrupt
     */
    HostIdentity identity() throws IOException {
        HostIdentity identity = StorageInspection.identity(view());
        if (identity == null) {
            throw new RefusedException(
                    path
                            + " has no identity file, so its owner is unknown and no host can "
                            + "start from it. If this tool retired the directory, the file '"
                            + AuditRecord.FILE
                            + "' records that, and the identity is in '"
                            + NewDirectory.RETIRED
                            + "'. Nothing was changed.");
        }
        return identity;
    }

    LogSummary summary() throws IOException {
        LogSummary known = summary;
        if (known == null) {
            known = new LogSummary();
            StorageInspection.walk(view(), identity().incarnation(), known);
            summary = known;
        }
        return known;
    }

    /**
     * Opens the log with the same recovery as a host. After corruption, each replica reports its
     * own losses, if any; see {@link Groups#intact}.
     *
     * @throws dev.lockstep.raft.model.StorageException if a host would refuse to open the log
     */
    LogStore open() throws IOException {
        HostIdentity identity = identity();
        return storage(view()).open(identity.cluster(), identity.node());
    }

    /** Opens the part of the log before the first corruption that loses data. */
    LogStore openBeforeCorruption() throws IOException {
        @Nullable StoredDamage first =
                summary().corruptions().stream()
                        .filter(StoredDamage::isLoss)
                        .findFirst()
                        .orElse(null);
        OverlayDisk view =
                first == null ? view() : OverlayDisk.before(path, first.file(), first.from());
        if (first != null && StorageInspection.segments(view).isEmpty()) {
            throw new RefusedException(
                    "the log has no data before the first damage, in " + first.file());
        }
        HostIdentity identity = identity();
        return StorageInspection.openBeginning(storage(view), identity.cluster(), identity.node());
    }

    private FileStorage storage(OverlayDisk view) throws IOException {
        FileStorage storage =
                FileStorage.on(view, new SecureRandom()).withSegmentBytes(VIEW_SEGMENT_BYTES);
        Path volume = snapshotVolume();
        return volume == null ? storage : storage.withSnapshotDisk(view(volume));
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
