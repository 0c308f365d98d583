package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.DiskUsage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Directories that are deleted on close, or when the run is interrupted. */
final class ScratchSpace implements AutoCloseable {
    private final Queue<Path> directories = new ConcurrentLinkedQueue<>();

    ScratchSpace() {
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    }

    void add(Path directory) {
        directories.add(directory);
    }

    /** Creates a directory in memory, or under {@code fallback} if the system has none. */
    Path sharedMemory(Path fallback) throws IOException {
        Path memory = Path.of("/dev/shm");
        Path directory =
                Files.createTempDirectory(
                        Files.isWritable(memory) ? memory : fallback, "lockstep-");
        add(directory);
        return directory;
    }

    @Override
    public void close() {
        for (Path root = directories.poll(); root != null; root = directories.poll()) {
            try {
                DiskUsage.delete(root);
            } catch (IOException | UncheckedIOException e) {
                System.err.println("could not delete " + root + "; delete it to free space: " + e);
            }
        }
    }
}
