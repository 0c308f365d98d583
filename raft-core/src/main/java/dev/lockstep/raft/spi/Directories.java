package dev.lockstep.raft.spi;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Directory operations for storage implementations and file-based state machines. Thread-safe. */
public final class Directories {
    private static final boolean WINDOWS = System.getProperty("os.name", "").startsWith("Windows");

    private Directories() {}

    /**
     * Resolves symbolic links and {@code ..} as the operating system does. Unlike {@link
     * Path#toRealPath}, accepts a path that does not exist yet.
     *
     * @return an absolute path without links
     * @throws IOException if the path leads through a link whose target is missing
     */
    public static Path resolve(Path path) throws IOException {
        // Windows removes ".." before it follows links; POSIX follows links first.
        Path absolute = WINDOWS ? path.toAbsolutePath().normalize() : path.toAbsolutePath();
        Path resolved = Objects.requireNonNull(absolute.getRoot());
        for (Path name : absolute) {
            resolved = resolved.resolve(name).normalize(); // safe: the prefix has no links
            if (Files.exists(resolved, LinkOption.NOFOLLOW_LINKS)) {
                resolved = follow(resolved);
            }
        }
        return resolved;
    }

    private static Path follow(Path path) throws IOException {
        try {
            return path.toRealPath();
        } catch (NoSuchFileException e) {
            throw new IOException(
                    path
                            + " is a symbolic link to "
                            + Files.readSymbolicLink(path)
                            + ", which does not exist. Nothing was changed. Mount or create the"
                            + " target, or correct the link.",
                    e);
        }
    }

    /**
     * Lists a directory in name order.
     *
     * @throws IOException if the path is not a readable directory
     */
    public static List<Path> list(Path directory) throws IOException {
        List<Path> entries = new ArrayList<>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
            stream.forEach(entries::add);
        } catch (DirectoryIteratorException e) {
            throw new IOException("cannot list " + directory, e);
        }
        return entries.stream().sorted().toList();
    }

    /**
     * Returns whether a directory holds nothing, or only {@code lost+found} as a new volume does.
     *
     * @throws IOException if the path is not a readable directory
     */
    public static boolean isEmpty(Path directory) throws IOException {
        return list(directory).stream().allMatch(Directories::isLostAndFound);
    }

    /** Returns whether a path is a directory named {@code lost+found}, without reading it. */
    public static boolean isLostAndFound(Path path) {
        return path.endsWith("lost+found") && Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS);
    }

    /**
     * Returns whether two existing directories take their space from one file system or pool, also
     * through different mounts. Returns true if that is unknown.
     */
    public static boolean shareSpace(Path first, Path second) {
        try {
            return spaceOf(first).equals(spaceOf(second));
        } catch (IOException e) {
            return true;
        }
    }

    /** A {@link FileStore} is no identity: two mounts of one file system have different ones. */
    private static Object spaceOf(Path directory) throws IOException {
        FileStore store = Files.getFileStore(directory);
        // Subvolumes and datasets have their own device numbers, but no space of their own.
        if (store.type().equals("btrfs") || store.type().equals("zfs")) {
            return store.name().startsWith("/") ? store.name() : store.name().split("/", 2)[0];
        }
        return directory.getFileSystem().supportedFileAttributeViews().contains("unix")
                ? Files.getAttribute(directory, "unix:dev")
                : store;
    }

    /** Returns whether directories can be opened for fsync: everywhere except on Windows. */
    public static boolean canSync() {
        return !WINDOWS;
    }

    /**
     * Makes the names in a directory durable. Does nothing unless {@link #canSync}.
     *
     * @throws IOException if the directory cannot be opened or synced
     */
    public static void sync(Path directory) throws IOException {
        if (canSync()) {
            try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }
    }
}
