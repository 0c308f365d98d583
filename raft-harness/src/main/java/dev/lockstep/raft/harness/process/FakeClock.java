package dev.lockstep.raft.harness.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Offsets a node's wall clock with libfaketime. The monotonic clock is not affected. */
final class FakeClock {
    private static final Optional<Path> LIBRARY =
            Stream.of(
                            "/usr/lib/x86_64-linux-gnu",
                            "/usr/lib/aarch64-linux-gnu",
                            "/usr/lib64",
                            "/usr/lib",
                            "/usr/local/lib")
                    .map(directory -> Path.of(directory, "faketime", "libfaketimeMT.so.1"))
                    .filter(Files::isReadable)
                    .findFirst();

    private final Path file;

    FakeClock(Path file) throws IOException {
        this.file = file;
        set(Duration.ZERO);
    }

    static Optional<String> whyUnavailable() {
        return LIBRARY.isPresent() ? Optional.empty() : Optional.of("libfaketime is not installed");
    }

    /** Adds the variables that make a process use this clock. */
    void addTo(Map<String, String> environment) {
        if (LIBRARY.isEmpty()) {
            return;
        }
        environment.merge(
                "LD_PRELOAD", LIBRARY.get().toString(), (own, added) -> own + ":" + added);
        environment.putAll(
                Map.of(
                        "FAKETIME_TIMESTAMP_FILE", file.toString(),
                        "FAKETIME_CACHE_DURATION", "1",
                        "FAKETIME_DONT_FAKE_MONOTONIC", "1",
                        // With this workaround enabled, a JVM's timed waits return at once and
                        // spin.
                        "FAKETIME_FORCE_MONOTONIC_FIX", "0",
                        "NO_FAKE_STAT", "1"));
    }

    /** Sets the offset from real time. A running process follows within two seconds. */
    void set(Duration offset) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".next");
        Files.writeString(next, String.format(Locale.ROOT, "%+.3f%n", offset.toMillis() / 1000.0));
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Deletes the shared memory that libfaketime leaves behind when its process is killed. */
    void cleanUpAfter(long pid) throws IOException {
        if (LIBRARY.isPresent() && ProcessHandle.of(pid).isEmpty()) {
            Files.deleteIfExists(Path.of("/dev/shm/faketime_shm_" + pid));
            Files.deleteIfExists(Path.of("/dev/shm/sem.faketime_sem_" + pid));
        }
    }
}
