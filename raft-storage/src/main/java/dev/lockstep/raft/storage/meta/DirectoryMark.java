package dev.lockstep.raft.storage.meta;

import dev.lockstep.raft.storage.io.DirectoryLock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * The attributes of a directory that a copy of its files does not reproduce. A number is 0 if it is
 * unknown.
 *
 * @param lockChangedNanos the status change time of the directory's lock file, which is never
 *     written; its creation time on Windows
 */
public record DirectoryMark(String path, long device, long inode, long lockChangedNanos) {
    /** Reads the attributes without opening a file. Those of a missing directory are unknown. */
    public static DirectoryMark of(Path directory) throws IOException {
        boolean unix = isUnix(directory);
        long device = 0;
        long inode = 0;
        long changed = 0;
        if (unix && Files.isDirectory(directory)) {
            Map<String, Object> numbers = Files.readAttributes(directory, "unix:dev,ino");
            device = (Long) Objects.requireNonNull(numbers.get("dev"));
            inode = (Long) Objects.requireNonNull(numbers.get("ino"));
        }
        Path lock = directory.resolve(DirectoryLock.FILE);
        if (Files.exists(lock)) {
            FileTime time =
                    (FileTime) Files.getAttribute(lock, unix ? "unix:ctime" : "creationTime");
            changed = time.to(TimeUnit.NANOSECONDS);
        }
        return new DirectoryMark(directory.toString(), device, inode, changed);
    }

    /** Returns the inode number of a directory's lock file, or 0 if it is unknown. */
    public static long lockInode(Path directory) throws IOException {
        Path lock = directory.resolve(DirectoryLock.FILE);
        return isUnix(lock) && Files.exists(lock) ? (Long) Files.getAttribute(lock, "unix:ino") : 0;
    }

    private static boolean isUnix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }

    /**
     * Returns whether both describe one directory. A new mount may change the numbers, and a change
     * of owner or mode changes the time, so either suffices.
     */
    public boolean matches(DirectoryMark other) {
        return (lockChangedNanos != 0 && lockChangedNanos == other.lockChangedNanos)
                || (inode != 0 && inode == other.inode && device == other.device);
    }

    static DirectoryMark read(ByteBuffer bytes) {
        byte[] path = new byte[Short.toUnsignedInt(bytes.getShort())];
        bytes.get(path);
        return new DirectoryMark(
                new String(path, StandardCharsets.UTF_8),
                bytes.getLong(),
                bytes.getLong(),
                bytes.getLong());
    }

    void writeTo(ByteBuffer bytes) {
        byte[] encoded = path.getBytes(StandardCharsets.UTF_8);
        bytes.putShort((short) encoded.length).put(encoded);
        bytes.putLong(device).putLong(inode).putLong(lockChangedNanos);
    }
}
