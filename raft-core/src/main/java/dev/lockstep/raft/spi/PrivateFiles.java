package dev.lockstep.raft.spi;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Creates files and directories that other local users cannot access. Thread-safe.
 *
 * <p>Only the owner has access, except in a directory with the set-group-ID bit, such as a
 * Kubernetes volume with an {@code fsGroup}: that directory is shared on purpose, so its group has
 * access too. The mode is part of the creation, and the umask narrows it further. Existing files
 * keep their mode, and a file system without POSIX permissions applies its own defaults.
 */
public final class PrivateFiles {
    private static final int SET_GROUP_ID = 02000;

    private PrivateFiles() {}

    /**
     * Creates a directory in an existing parent. Does nothing if the directory exists.
     *
     * @return the directory
     * @throws IOException if it cannot be created, or the path is another kind of file
     */
    public static Path createDirectory(Path directory) throws IOException {
        try {
            return Files.createDirectory(directory, mode(directory, "rwx"));
        } catch (FileAlreadyExistsException e) {
            if (!Files.isDirectory(directory)) {
                throw e;
            }
            return directory;
        }
    }

    /**
     * Creates an empty file.
     *
     * @return the file
     * @throws IOException if it exists or cannot be created
     */
    public static Path createFile(Path file) throws IOException {
        return Files.createFile(file, mode(file, "rw-"));
    }

    /**
     * Opens a file, which is private if the options create it.
     *
     * @throws IOException as {@link FileChannel#open} does
     */
    public static FileChannel open(Path file, OpenOption... options) throws IOException {
        return FileChannel.open(file, Set.of(options), mode(file, "rw-"));
    }

    private static FileAttribute<?>[] mode(Path path, String access) throws IOException {
        Set<String> views = path.getFileSystem().supportedFileAttributeViews();
        if (!views.contains("posix")) {
            return new FileAttribute<?>[0];
        }
        Path parent = path.toAbsolutePath().getParent();
        boolean shared =
                parent != null
                        && views.contains("unix")
                        && ((int) Files.getAttribute(parent, "unix:mode") & SET_GROUP_ID) != 0;
        String mode = access + (shared ? access : "---") + "---";
        return new FileAttribute<?>[] {
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
        };
    }
}
