package dev.lockstep.raft.storage.io;

import dev.lockstep.raft.spi.PrivateFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A held lock on a data directory. An operating system lock belongs to the process, and closing any
 * channel of the file releases it. This class therefore tracks the directories that the process
 * holds and never reopens their lock files.
 */
public final class DirectoryLock implements Closeable {
    public static final String FILE = "lock";

    /** The real paths of directories that this process holds. */
    private static final Set<Path> HELD = new HashSet<>();

    /**
     * Channels opened while code outside {@link #HELD}, such as this class in another class loader,
     * held the lock. They are never closed and stay reachable, since garbage collection would close
     * them too.
     */
    private static final List<ForeignLock> OTHERS = new ArrayList<>();

    /**
     * @param key the file system's key for the file, which reveals if it was replaced
     */
    private record ForeignLock(
            Path file, @Nullable Object key, FileChannel channel, boolean shared) {
        /** Returns whether the other holder still has the lock, without reopening the file. */
        boolean hold(Path wanted) throws IOException {
            if (!file.equals(wanted) || !Files.exists(file) || !Objects.equals(key, keyOf(file))) {
                return false;
            }
            try {
                FileLock lock = channel.tryLock(0, Long.MAX_VALUE, shared);
                if (lock != null) {
                    lock.release();
                }
                return false;
            } catch (OverlappingFileLockException e) {
                return true;
            }
        }
    }

    private final Path held;
    private final FileChannel channel;
    private boolean closed;

    private DirectoryLock(Path held, FileChannel channel) {
        this.held = held;
        this.channel = channel;
    }

    /** Locks for writing and creates the lock file. Returns null if the directory is in use. */
    public static @Nullable DirectoryLock exclusive(Path directory) throws IOException {
        return take(directory, false, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    /**
     * Locks for reading, which several processes may do at once. Returns null if a writer or this
     * process holds the directory.
     *
     * @throws java.nio.file.NoSuchFileException if no host has ever used the directory
     */
    public static @Nullable DirectoryLock shared(Path directory) throws IOException {
        return take(directory, true, StandardOpenOption.READ);
    }

    private static @Nullable DirectoryLock take(
            Path directory, boolean shared, StandardOpenOption... options) throws IOException {
        Path real = directory.toRealPath();
        synchronized (HELD) {
            if (HELD.contains(real)) {
                return null;
            }
            Path file = real.resolve(FILE);
            for (ForeignLock other : OTHERS) {
                if (other.hold(file)) {
                    return null;
                }
            }
            FileChannel channel = PrivateFiles.open(file, options);
            boolean keep = false;
            try {
                FileLock lock = channel.tryLock(0, Long.MAX_VALUE, shared);
                keep = lock != null && HELD.add(real);
                return keep ? new DirectoryLock(real, channel) : null;
            } catch (OverlappingFileLockException e) {
                keep = true;
                OTHERS.add(new ForeignLock(file, keyOf(file), channel, shared));
                return null;
            } finally {
                if (!keep) {
                    channel.close();
                }
            }
        }
    }

    private static @Nullable Object keyOf(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    @Override
    public void close() throws IOException {
        synchronized (HELD) {
            if (closed) {
                return; // the directory may have a new holder
            }
            closed = true;
            try {
                channel.close();
            } finally {
                HELD.remove(held);
            }
        }
    }
}
