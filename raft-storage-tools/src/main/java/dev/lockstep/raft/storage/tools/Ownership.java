package dev.lockstep.raft.storage.tools;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Gives the files that a command creates as root to the user that the host runs as. They are
 * private, so the host could not start otherwise.
 *
 * <p>That user can write to the directories. Links are therefore left alone, and so are files with
 * names that the storage does not use.
 */
final class Ownership implements Closeable {
    private static final int ROOT = 0;
    private static final Pattern STORAGE_FILE =
            Pattern.compile(
                    "(identity|identity\\.retired|lock|audit|peers|capabilities|owner|index"
                            + "|snapshot-volume|move\\.unfinished)(\\.tmp)?|(wal|snap|fault|damaged)-.+");

    private record Owner(int user, int group) {}

    private final Terminal terminal;
    private final @Nullable Owner owner;
    private final @Nullable Path target;

    /** The directories whose storage files change owner. */
    private final List<Path> directories = new ArrayList<>();

    /** The target and those of its parents that the command creates. */
    private final List<Path> created = new ArrayList<>();

    private boolean succeeded;

    /**
     * Finds the host's user before a command runs: the owner of the source's files or, without a
     * source, of the target or its parent.
     *
     * @param source the directory that the command changes or retires, or null
     * @param target the new or empty directory that it fills, or null
     */
    Ownership(@Nullable Path source, @Nullable Path target, Terminal terminal) {
        this.terminal = terminal;
        this.target = target;
        Path existing = target == null ? null : target.toAbsolutePath();
        while (existing != null && !Files.exists(existing)) {
            created.add(existing);
            existing = existing.getParent();
        }
        Owner found = null;
        try {
            if (source != null) {
                directories.add(source);
                found = firstOwner(storageFiles(source));
                Path volume = StorageInspection.snapshotDirectory(OverlayDisk.of(source));
                if (volume != null && found != null && isUsedBy(found, volume)) {
                    directories.add(volume);
                }
            } else if (existing != null) {
                found = firstOwner(List.of(existing.toRealPath()));
            }
        } catch (IOException | RuntimeException e) {
            // The command reports a directory that is missing, unreadable or corrupt.
        }
        owner = found;
    }

    /** Includes the target. A command that fails may have refused another host's directory. */
    void succeeded() {
        succeeded = true;
    }

    @Override
    public void close() throws IOException {
        if (succeeded && target != null) {
            directories.add(target);
            created.add(target.toRealPath());
            if (owner == null && isRoots(target.toRealPath())) {
                terminal.print(
                        "The owner of %s is root. If the host runs as another user, run"
                                + " 'chown -R USER: %s' before you start it.",
                        target, target);
            }
        }
        if (owner != null) {
            try {
                handOver(owner);
            } catch (IOException e) {
                terminal.print(
                        "Files of root may remain, and would prevent the host from starting (%s). Run"
                                + " 'chown -R %d:%d' on %s.",
                        e.getMessage(), owner.user(), owner.group(), directories);
            }
        }
    }

    private void handOver(Owner to) throws IOException {
        List<Path> paths = new ArrayList<>();
        for (Path directory : directories) {
            paths.addAll(storageFiles(directory));
        }
        if (succeeded) {
            paths.addAll(created);
        }
        int changed = 0;
        for (Path path : paths) {
            if (isRoots(path)) {
                Files.setAttribute(path, "unix:uid", to.user(), NOFOLLOW_LINKS);
                Files.setAttribute(path, "unix:gid", to.group(), NOFOLLOW_LINKS);
                changed++;
            }
        }
        if (changed > 0) {
            terminal.print(
                    "Changed the owner of the new files from root to the host's user, %d.",
                    to.user());
        }
    }

    /** The host's user can edit the file that names the volume, so it may name any directory. */
    private static boolean isUsedBy(Owner host, Path volume) throws IOException {
        Owner found = firstOwner(storageFiles(volume));
        return found != null && found.user() == host.user();
    }

    private static List<Path> storageFiles(Path directory) throws IOException {
        List<Path> files = new ArrayList<>();
        if (Files.isDirectory(directory) && hasOwners(directory)) {
            for (Path file : Directories.list(directory)) {
                if (STORAGE_FILE.matcher(String.valueOf(file.getFileName())).matches()
                        && Files.isRegularFile(file, NOFOLLOW_LINKS)
                        && (int) Files.getAttribute(file, "unix:nlink", NOFOLLOW_LINKS) == 1) {
                    files.add(file);
                }
            }
        }
        return files;
    }

    /**
     * Returns the first owner other than root, whose files an interrupted command may have left.
     */
    private static @Nullable Owner firstOwner(List<Path> paths) throws IOException {
        for (Path path : paths) {
            if (hasOwners(path) && !isRoots(path)) {
                Map<String, Object> ids =
                        Files.readAttributes(path, "unix:uid,gid", NOFOLLOW_LINKS);
                return new Owner(
                        (int) ids.getOrDefault("uid", ROOT), (int) ids.getOrDefault("gid", ROOT));
            }
        }
        return null;
    }

    private static boolean isRoots(Path path) throws IOException {
        return hasOwners(path)
                && (int) Files.getAttribute(path, "unix:uid", NOFOLLOW_LINKS) == ROOT;
    }

    private static boolean hasOwners(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }
}
