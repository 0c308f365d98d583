package dev.lockstep.raft.benchmarks.services;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the bytes that a process writes, except on Lockstep's network threads.
 *
 * <p>Linux's {@code write_bytes} would leave out sockets by itself, but it counts whole units of
 * the page cache, whose size varies. It charged over 100 KB for each small append to the log.
 */
final class FileWrites {
    static final Path THIS_PROCESS = Path.of("/proc/self");

    private static final String LABEL = "wchar: ";

    private final Path process;

    /** By thread. The total of the process includes threads that have ended. */
    private final Map<Path, Long> sentBytes = new HashMap<>();

    FileWrites(Path process) {
        this.process = process;
    }

    long bytes() throws IOException {
        try (var threads = Files.newDirectoryStream(process.resolve("task"))) {
            for (Path thread : threads) {
                try {
                    String name = Files.readString(thread.resolve("comm"));
                    if (name.startsWith("lockstep-net") || name.startsWith("lockstep-client")) {
                        sentBytes.put(thread, written(thread));
                    }
                } catch (IOException e) {
                    // The thread has ended, and its last reading stays.
                }
            }
        }
        return written(process) - sentBytes.values().stream().mapToLong(Long::longValue).sum();
    }

    private static long written(Path task) throws IOException {
        return Files.readAllLines(task.resolve("io")).stream()
                .filter(line -> line.startsWith(LABEL))
                .mapToLong(line -> Long.parseLong(line.substring(LABEL.length())))
                .findAny()
                .orElseThrow();
    }
}
