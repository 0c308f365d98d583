package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.spi.PrivateFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Excludes other writers of a backup set, in this process and in others. */
public final class BackupSetLock implements Closeable {
    /** The name of the lock file in the directory. */
    public static final String FILE = ".backup-set.lock";

    /** Closing any channel of a file releases the process's lock, so a second one is not opened. */
    private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

    private final Path file;
    private final FileChannel channel;

    private BackupSetLock(Path file, FileChannel channel) {
        this.file = file;
        this.channel = channel;
    }

    /** Locks an existing directory, or fails if another writer has it. */
    public static BackupSetLock acquire(Path directory) throws IOException {
        Path file = directory.toRealPath().resolve(FILE);
        if (!HELD.add(file)) {
            throw inUse(directory);
        }
        FileChannel channel = null;
        try {
            channel = PrivateFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (channel.tryLock() == null) {
                throw inUse(directory);
            }
            return new BackupSetLock(file, channel);
        } catch (IOException | RuntimeException e) {
            try {
                if (channel != null) {
                    channel.close();
                }
            } finally {
                HELD.remove(file);
            }
            throw e;
        }
    }

    private static IOException inUse(Path directory) {
        return new IOException(
                "another backup is writing to "
                        + directory
                        + ". Nothing was written. Wait for it, or choose another directory.");
    }

    /** Releases the lock. Call it once. */
    @Override
    public void close() throws IOException {
        try {
            channel.close();
        } finally {
            HELD.remove(file);
        }
    }
}
