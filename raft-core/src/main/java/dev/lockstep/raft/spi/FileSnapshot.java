package dev.lockstep.raft.spi;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A snapshot of a directory tree, for a {@link StateMachine} that keeps its state in files. Its
 * {@code snapshot} method fills a separate directory with a database checkpoint, copies, or hard
 * links to immutable files. {@link #restore} recreates the files. Data is streamed through one
 * buffer.
 *
 * <p>The directory may be a mount point or, except for {@link #ofOwn}, a symbolic link. Symbolic
 * links and special files inside it are refused, and empty directories are omitted. A top-level
 * {@code lost+found} directory belongs to the file system and is neither included nor deleted.
 *
 * <p>The format has, for each file in name order: u8 1, the relative name with forward slashes, the
 * length (u64), the contents, and their CRC-32C (u32). It ends with u8 0. The enclosing snapshot
 * has its own checksum.
 */
public final class FileSnapshot implements SnapshotSource {
    private static final int BUFFER_BYTES = 64 << 10;

    private final Path givenPath;
    private final Path directory;
    private final boolean isOwned;

    private FileSnapshot(Path directory, boolean isOwned) {
        this.givenPath = directory;
        this.directory = pin(directory);
        this.isOwned = isOwned;
    }

    /** Resolves links now: they may point to a newer state by the time the snapshot is written. */
    private static Path pin(Path directory) {
        try {
            return Directories.resolve(directory);
        } catch (IOException e) {
            return directory; // writeTo resolves it again and reports the failure
        }
    }

    /**
     * Returns a snapshot of a directory that the caller continues to own. The files must not change
     * before {@link #close}.
     */
    public static FileSnapshot of(Path directory) {
        return new FileSnapshot(directory, false);
    }

    /**
     * Returns a snapshot that takes ownership of a directory: {@link #close} deletes the directory
     * and its contents.
     *
     * @throws IllegalArgumentException if the directory is itself a symbolic link
     */
    public static FileSnapshot ofOwn(Path directory) {
        if (Files.isSymbolicLink(directory)) {
            throw new IllegalArgumentException(
                    directory
                            + " is a symbolic link, so no snapshot was taken. To keep its target, use"
                            + " FileSnapshot.of. To have the target deleted, pass toRealPath().");
        }
        return new FileSnapshot(directory, true);
    }

    /**
     * {@inheritDoc}
     *
     * @throws IOException if writing fails, or a file is unreadable, is not a regular file, or
     *     changes size
     */
    @Override
    public void writeTo(DataOutputStream out) throws IOException {
        Path root = Directories.resolve(directory);
        if (!Files.isDirectory(root)) {
            throw new IOException(
                    givenPath
                            + " is not a directory, so no snapshot was taken. Pass the directory"
                            + " that holds the state's files.");
        }
        for (Path file : descendants(root)) {
            if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
                continue;
            }
            if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
                throw new IOException(
                        file
                                + " is not a regular file, so no snapshot was taken. Replace "
                                + "symbolic links inside the directory with hard links or "
                                + "copies, and move special files out of it.");
            }
            long length = Files.size(file);
            out.writeByte(1);
            out.writeUTF(nameOf(root, file));
            out.writeLong(length);
            try (InputStream in = Files.newInputStream(file)) {
                int checksum = copy(in, out, length, file);
                if (in.read() >= 0) {
                    throw new IOException(file + " grew while it was written to a snapshot");
                }
                out.writeInt(checksum);
            }
        }
        out.writeByte(0);
    }

    private static String nameOf(Path root, Path file) {
        List<String> names = new ArrayList<>();
        root.relativize(file).forEach(name -> names.add(name.toString()));
        return String.join("/", names);
    }

    /** Deletes the directory if this snapshot was created by {@link #ofOwn}. */
    @Override
    public void close() {
        if (isOwned && Files.isDirectory(directory)) {
            try {
                deleteContents(directory);
                if (Directories.list(directory).isEmpty()) {
                    Files.delete(directory);
                }
            } catch (IOException e) {
                // The snapshot is unaffected, and a mount point can never be deleted.
            }
        }
    }

    /**
     * Recreates a snapshot's files, and returns once their contents and names are durable. Other
     * files in the parent directories are untouched.
     *
     * @param in the bytes written by {@link #writeTo}
     * @param directory the target, which must be empty or not exist
     * @throws IOException if the directory is not empty, the input is invalid, or an I/O error
     *     occurs; the directory is left as it was
     */
    public static void restore(DataInputStream in, Path directory) throws IOException {
        restoreInto(in, Directories.resolve(directory));
    }

    private static void restoreInto(DataInputStream in, Path directory) throws IOException {
        boolean isNew = createDurably(directory);
        if (!Directories.isEmpty(directory)) {
            throw new IOException(
                    directory
                            + " is not empty. Nothing was changed. Restore the snapshot into an"
                            + " empty or new directory.");
        }
        try {
            while (in.readByte() != 0) {
                restoreFile(in, directory);
            }
            Directories.sync(directory);
        } catch (IOException | RuntimeException e) {
            try {
                deleteContents(directory);
                if (isNew) {
                    Files.delete(directory);
                }
            } catch (IOException left) {
                e.addSuppressed(left);
            }
            throw e;
        }
    }

    /** Durably creates a directory and its missing parents. Returns false if it already exists. */
    private static boolean createDurably(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return false;
        }
        Path parent = directory.getParent();
        if (parent != null) {
            createDurably(parent);
        }
        PrivateFiles.createDirectory(directory);
        if (parent != null) {
            Directories.sync(parent);
        }
        return true;
    }

    private static void restoreFile(DataInputStream in, Path root) throws IOException {
        String name = in.readUTF();
        Path file;
        try {
            file = root.resolve(name).normalize();
        } catch (InvalidPathException e) {
            throw new IOException(
                    "the snapshot contains a file name that is invalid in " + root, e);
        }
        if (name.isEmpty() || !file.startsWith(root) || file.equals(root)) {
            throw new IOException("'" + name + "' in the snapshot is not a path inside " + root);
        }
        long length = in.readLong();
        if (length < 0) {
            throw new IOException("the snapshot gives " + file + " a negative length: " + length);
        }
        Files.createDirectories(file.getParent());
        int checksum;
        try (FileChannel channel =
                        PrivateFiles.open(
                                file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
                OutputStream out = Channels.newOutputStream(channel)) {
            checksum = copy(in, out, length, file);
            channel.force(true);
        }
        if (in.readInt() != checksum) {
            throw new IOException(file + " does not match its checksum in the snapshot");
        }
        for (Path at = file.getParent(); at != null && !at.equals(root); at = at.getParent()) {
            Directories.sync(at);
        }
    }

    /** Returns the CRC-32C of what was copied. */
    private static int copy(InputStream in, OutputStream out, long length, Path file)
            throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        CRC32C checksum = new CRC32C();
        long left = length;
        while (left > 0) {
            int read = in.read(buffer, 0, (int) Math.min(buffer.length, left));
            if (read < 0) {
                throw new EOFException(file + " is " + left + " bytes shorter than expected");
            }
            out.write(buffer, 0, read);
            checksum.update(buffer, 0, read);
            left -= read;
        }
        return (int) checksum.getValue();
    }

    /** Lists all descendants in name order, so that a directory precedes its contents. */
    private static List<Path> descendants(Path directory) throws IOException {
        List<Path> paths = new ArrayList<>();
        for (Path entry : Directories.list(directory)) {
            if (!Directories.isLostAndFound(entry)) {
                collect(entry, paths);
            }
        }
        Collections.sort(paths);
        return paths;
    }

    private static void collect(Path path, List<Path> paths) throws IOException {
        paths.add(path);
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            for (Path entry : Directories.list(path)) {
                collect(entry, paths);
            }
        }
    }

    private static void deleteContents(Path directory) throws IOException {
        for (Path path :
                descendants(directory).stream().sorted(Comparator.reverseOrder()).toList()) {
            Files.delete(path);
        }
    }
}
