package dev.lockstep.raft.storage.io;

import dev.lockstep.raft.model.DiskFullException;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * Distinguishes a full or read-only disk from a failing one. Java exposes only the operating
 * system's localized message, so this class matches the English texts and the text that Linux gives
 * for a write to {@code /dev/full}. To be safe, an unknown message counts as a failure.
 */
public final class DiskFullDetector {
    private static final List<String> MESSAGES = messages();

    private DiskFullDetector() {}

    /** Converts the error of a create, write, rename or delete if the cause is a full disk. */
    public static IOException translate(Path path, IOException e) {
        return isFull(path, e)
                ? new DiskFullException(path + ": " + e.getMessage(), e)
                : withName(path, e);
    }

    /** Adds the path, which channel errors omit. */
    static IOException withName(Path path, IOException e) {
        return e.getClass() == IOException.class
                ? new IOException(path + ": " + e.getMessage(), e)
                : e;
    }

    private static boolean isFull(Path path, IOException e) {
        // A file's name must not be mistaken for the reason.
        String reported = String.valueOf(e.getMessage()).replace(path.toString(), "");
        return MESSAGES.stream().anyMatch(reported::contains) || isReadOnly(path);
    }

    private static boolean isReadOnly(Path path) {
        try {
            Path existing = existing(path);
            return !Files.isWritable(existing) && MountTable.isReadOnly(existing);
        } catch (IOException | SecurityException e) {
            return false;
        }
    }

    /** Returns the free space, or {@link Long#MAX_VALUE} if it is unknown. */
    static long usableBytes(Path directory) throws IOException {
        FileStore store;
        try {
            store = Files.getFileStore(existing(directory));
        } catch (IOException e) {
            // Finding the store needs a file descriptor, and this does not.
            File file = directory.toFile();
            if (file.getTotalSpace() > 0) {
                return file.getUsableSpace();
            }
            throw e;
        }
        return store.getTotalSpace() > 0 ? store.getUsableSpace() : Long.MAX_VALUE;
    }

    private static Path existing(Path path) {
        Path parent = path.getParent();
        return Files.exists(path) || parent == null ? path : parent;
    }

    private static List<String> messages() {
        List<String> words =
                new ArrayList<>(
                        List.of(
                                "No space left on device",
                                "Disk quota exceeded",
                                "Disc quota exceeded", // macOS
                                "Quota exceeded", // musl
                                "Read-only file system",
                                "The disk is full", // Windows, as are the following
                                "The media is write protected",
                                "the storage quota was exceeded",
                                "There is not enough space on the disk"));
        try (FileChannel full = FileChannel.open(Path.of("/dev/full"), StandardOpenOption.WRITE)) {
            full.write(ByteBuffer.allocate(1));
        } catch (OutOfMemoryError e) {
            // Only the translated text is missed.
        } catch (IOException | RuntimeException e) {
            String reported = e.getMessage();
            if (Files.exists(Path.of("/dev/full"))
                    && reported != null
                    && !reported.contains("/dev/full")) {
                words.add(reported);
            }
        }
        return List.copyOf(words);
    }
}
