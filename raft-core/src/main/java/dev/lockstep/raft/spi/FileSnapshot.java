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
 * The files below a directory as a state, for a {@link StateMachine} that keeps it in files: those
 * that its {@code snapshot} made in a directory of their own, such as the checkpoint of an embedded
 * database, copies, or links to files that are never written again. {@link #restore} makes them
 * again.
 *
 * <p>For each file, by name: u8 1, its name below the directory with slashes, its length (u64), its
 * bytes, their CRC-32C (u32). Then u8 0. The snapshot as a whole has a checksum beside these.
 *
 * <p>Holds nothing in memory but one buffer. The directory may be a symbolic link or a mount point.
 * Links, pipes and the like inside it are refused, and empty directories are left out. A {@code
 * lost+found} directory at its top belongs to the file system and is neither included nor deleted.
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

    /** Of a directory whose files nobody changes before {@link #close}, and which stays. */
    public static FileSnapshot of(Path directory) {
        return new FileSnapshot(directory, false);
    }

    /** Of a directory that was made for this, and is deleted with all that is in it afterwards. */
    public static FileSnapshot ofOwn(Path directory) {
        return new FileSnapshot(directory, true);
    }

    /**
     * {@inheritDoc}
     *
     * @throws IOException also when a file can't be read, isn't an ordinary one, or changes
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
        for (Path file : below(root)) {
            if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
                continue;
            }
            if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
                throw new IOException(
                        file
                                + " is no ordinary file, so no snapshot was taken. Replace"
                                + " symbolic links inside the directory with hard links or"
                                + " copies, and move special files out of it.");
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

    /** Deletes the directory if it was made for this. */
    @Override
    public void close() {
        if (isOwned && Files.isDirectory(directory)) {
            try {
                deleteBelow(directory);
                if (Directories.list(directory).isEmpty()) {
                    Files.delete(directory);
                }
                if (Files.isSymbolicLink(givenPath) && Files.notExists(givenPath)) {
                    Files.delete(givenPath);
                }
            } catch (IOException e) {
                // The snapshot is unaffected, and a mount point can never be deleted.
            }
        }
    }

    /**
     * Makes the files of a snapshot in a directory that is empty or not there yet, and returns once
     * they are durable, names included. What else the directory's parents hold stays.
     *
     * @throws IOException when the directory holds something, what is read isn't what {@link
     *     #writeTo} wrote, or the disk fails; the directory is empty or not there then, as before
     */
    public static void restore(DataInputStream in, Path directory) throws IOException {
        restoreInto(in, Directories.resolve(directory));
    }

    private static void restoreInto(DataInputStream in, Path directory) throws IOException {
        boolean isNew = makeDurably(directory);
        if (!Directories.isEmpty(directory)) {
            throw new IOException(
                    directory
                            + " isn't empty: a snapshot isn't mixed with other files. Nothing was"
                            + " changed");
        }
        try {
            while (in.readByte() != 0) {
                restoreFile(in, directory);
            }
            Directories.sync(directory);
        } catch (IOException | RuntimeException e) {
            try {
                deleteBelow(directory);
                if (isNew) {
                    Files.delete(directory);
                }
            } catch (IOException left) {
                e.addSuppressed(left);
            }
            throw e;
        }
    }

    /**
     * Returns whether it wasn't there; its name, and those of parents that weren't, are durable.
     */
    private static boolean makeDurably(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return false;
        }
        Path parent = directory.getParent();
        if (parent != null) {
            makeDurably(parent);
        }
        Files.createDirectory(directory);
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
            throw new IOException("no file in " + root + " can have such a name", e);
        }
        if (name.isEmpty() || !file.startsWith(root) || file.equals(root)) {
            throw new IOException("'" + name + "' would not be below " + root);
        }
        long length = in.readLong();
        if (length < 0) {
            throw new IOException(file + " is said to have " + length + " bytes");
        }
        Files.createDirectories(file.getParent());
        int checksum;
        try (FileChannel channel =
                        FileChannel.open(
                                file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
                OutputStream out = Channels.newOutputStream(channel)) {
            checksum = copy(in, out, length, file);
            channel.force(true);
        }
        if (in.readInt() != checksum) {
            throw new IOException(file + " isn't what was written to the snapshot");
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
                throw new EOFException(file + " has " + left + " bytes less than it should");
            }
            out.write(buffer, 0, read);
            checksum.update(buffer, 0, read);
            left -= read;
        }
        return (int) checksum.getValue();
    }

    /** All that is below it, by name; a directory comes before what is in it. */
    private static List<Path> below(Path directory) throws IOException {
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

    private static void deleteBelow(Path directory) throws IOException {
        for (Path path : below(directory).stream().sorted(Comparator.reverseOrder()).toList()) {
            Files.delete(path);
        }
    }
}
