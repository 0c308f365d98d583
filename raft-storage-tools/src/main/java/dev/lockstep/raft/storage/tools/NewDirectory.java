package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.files.BusyFiles;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.PrivateFiles;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The directory that a command creates. It is written under a temporary name and renamed only after
 * its contents are durable and the source directory is retired. After a crash, a host can therefore
 * start from at most one of the two.
 *
 * <p>An existing empty directory may be a mount point, which a rename cannot replace. It is filled
 * through a subdirectory whose files are then moved up, the identity last. Hosts refuse the
 * directory while the temporary one exists; see {@link InterruptedCommand}.
 */
final class NewDirectory implements Closeable {
    static final String IDENTITY = "identity";
    static final String RETIRED = "identity.retired";
    static final int SEGMENT_BYTES = 16 << 20;

    private final Path path;
    private final Path unfinished;
    private final LogStore store;

    private NewDirectory(Path path, Path unfinished, LogStore store) {
        this.path = path;
        this.unfinished = unfinished;
        this.store = store;
    }

    /** Refuses a path that is neither absent nor an empty directory. */
    static void check(Path path) throws IOException {
        Path target = resolve(path);
        Path unfinished = unfinished(target);
        if (Files.exists(unfinished) && !isEmpty(unfinished, unfinished)) {
            throw new RefusedException(
                    unfinished
                            + " is in the way: another command may be writing it. Nothing was"
                            + " changed. Wait for that command, or move the path away.");
        }
        if (Files.exists(target) && !isEmpty(target, unfinished)) {
            throw new RefusedException(
                    path
                            + " exists and is not an empty directory. Nothing was changed. "
                            + "Choose a new or empty directory.");
        }
        Path parent = target.getParent();
        if (parent == null || !Files.isDirectory(parent)) {
            throw new RefusedException(
                    "cannot create "
                            + path
                            + ": "
                            + parent
                            + " is missing or is not a directory. Nothing was changed. "
                            + "Create or mount it first.");
        }
    }

    /** Ignores what an interrupted command leaves after it was undone. */
    private static boolean isEmpty(Path directory, Path unfinished) throws IOException {
        return Files.isDirectory(directory)
                && Directories.list(directory).stream()
                        .allMatch(
                                entry ->
                                        entry.equals(unfinished)
                                                || StorageInspection.isLock(entry)
                                                || Directories.isLostAndFound(entry));
    }

    /** Creates the temporary directory durably, unless it exists. */
    static Path createStaging(Path path) throws IOException {
        Path staging = PrivateFiles.createDirectory(unfinished(path));
        Directories.sync(Objects.requireNonNull(staging.getParent()));
        return staging;
    }

    /**
     * Starts writing a new directory.
     *
     * @param intactReplicas the replicas that keep their incarnations
     * @param former the {@link StorageInspection#formerGroups} of the source directory
     */
    static NewDirectory at(
            Path path,
            ClusterId cluster,
            NodeId node,
            Map<GroupId, UUID> intactReplicas,
            SortedSet<Long> former)
            throws IOException {
        check(path);
        Path unfinished = unfinished(path);
        FileStorage storage = FileStorage.in(unfinished).withSegmentBytes(SEGMENT_BYTES);
        return new NewDirectory(
                path,
                unfinished,
                StorageInspection.moveInto(storage, cluster, node, intactReplicas, former));
    }

    /** Starts writing the first directory of a new cluster, which inherits no group history. */
    static NewDirectory ofNewCluster(Path path, ClusterId cluster, NodeId node) throws IOException {
        return at(path, cluster, node, Map.of(), new TreeSet<>());
    }

    LogStore store() {
        return store;
    }

    /**
     * Syncs the directory, retires the source and moves the directory into place.
     *
     * @param left the directory to retire, or null if there is none
     * @param audit the record to append to both directories
     */
    void finish(@Nullable Path left, AuditRecord audit) throws IOException {
        store.close();
        sync(unfinished, audit);
        if (left != null) {
            retire(left, audit);
        }
        publish(unfinished, path);
    }

    /** Appends the audit record and syncs the temporary directory and its parent. */
    static void sync(Path unfinished, AuditRecord audit) throws IOException {
        audit.appendTo(unfinished);
        Directories.sync(unfinished);
        syncParentOf(unfinished);
    }

    /** Moves the temporary directory into place. The source must be retired first. */
    static void publish(Path unfinished, Path path) throws IOException {
        Path target = resolve(path);
        if (target.equals(unfinished.getParent())) {
            Closeable lock = DataDirectory.exclusive(target);
            try (lock) {
                moveUp(unfinished, target);
            }
        } else {
            BusyFiles.rename(unfinished, target);
            syncParentOf(target);
        }
    }

    private static void moveUp(Path unfinished, Path target) throws IOException {
        if (Files.exists(target.resolve(IDENTITY))) {
            throw new RefusedException(
                    "a host was started in "
                            + target
                            + " while this command ran. Its files were not changed. The complete"
                            + " result is in "
                            + unfinished
                            + ": move it to a directory of its own.");
        }
        // Segments ("wal-") go first: a host refuses segments without an identity, so it cannot
        // start from what a crash leaves here.
        List<Path> files = new ArrayList<>(Directories.list(unfinished));
        files.sort(
                Comparator.comparing(NewDirectory::isIdentity)
                        .thenComparing(Comparator.reverseOrder()));
        for (Path file : files) {
            if (StorageInspection.isLock(file)) {
                Files.delete(file);
            } else {
                BusyFiles.rename(file, target.resolve(file.getFileName()));
                Directories.sync(target);
            }
        }
        Files.delete(unfinished);
        Directories.sync(target);
    }

    /** Prevents hosts from starting from a directory, without deleting its files. */
    static void retire(Path left, AuditRecord audit) throws IOException {
        audit.appendTo(left);
        BusyFiles.rename(left.resolve(IDENTITY), left.resolve(RETIRED));
        Directories.sync(left);
    }

    static boolean isIdentity(Path file) {
        return file.endsWith(IDENTITY);
    }

    @Override
    public void close() throws IOException {
        store.close();
    }

    static Path unfinished(Path path) throws IOException {
        return StorageInspection.staging(resolve(path));
    }

    static Path resolve(Path path) throws RefusedException {
        try {
            return Directories.resolve(path);
        } catch (IOException e) {
            throw new RefusedException("cannot use " + path + ": " + e.getMessage());
        }
    }

    static void syncParentOf(Path path) throws IOException {
        Path parent = path.getParent();
        if (parent != null) {
            Directories.sync(parent);
        }
    }
}
