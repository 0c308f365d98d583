package dev.lockstep.raft.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates a run's output directory. Data from an earlier run would look like a violation. */
final class RunDirectory {
    private static final DateTimeFormatter PREFIX =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss-", Locale.ROOT).withZone(ZoneOffset.UTC);

    private RunDirectory() {}

    static Path create(@Nullable Path requested) throws IOException {
        if (requested == null) {
            Path parent = Files.createDirectories(Path.of("target", "harness")).toRealPath();
            return Files.createTempDirectory(parent, PREFIX.format(Instant.now()));
        }
        if (!Files.exists(requested)) {
            Files.createDirectories(requested);
        }
        try (Stream<Path> entries = Files.list(requested)) {
            if (entries.findAny().isPresent()) {
                throw new IOException(
                        requested + " is not empty; choose a new directory for the run's output");
            }
        }
        return requested.toRealPath();
    }
}
