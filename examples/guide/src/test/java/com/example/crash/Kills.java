package com.example.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.condition.OS;

/**
 * Ends a {@link Writer} once with SIGTERM, and then with SIGKILL after random numbers of commands.
 * Each restart must recover every acknowledged command exactly once. The system properties {@code
 * kills} and {@code seed} select a longer or another run.
 */
public final class Kills {
    private static final long SEED = Long.getLong("seed", 1);

    private final Class<? extends Writer> writer;
    private final Path directory;
    private long acknowledged;

    private Kills(Class<? extends Writer> writer, Path directory) {
        this.writer = writer;
        this.directory = directory;
    }

    public static void assertSurvived(Class<? extends Writer> writer, Path directory)
            throws IOException {
        assumeFalse(OS.WINDOWS.isCurrentOs(), "Windows has no SIGTERM");
        var kills = new Kills(writer, directory);
        var random = new Random(SEED);
        assertThat(kills.run(1, ProcessHandle::destroy))
                .as("the last line after SIGTERM; %s", kills.details())
                .isEqualTo("closed");
        for (int left = Integer.getInteger("kills", 3); left > 0; left--) {
            kills.run(1 + random.nextInt(1000), ProcessHandle::destroyForcibly);
        }
        kills.run(1, ProcessHandle::destroyForcibly); // checks the previous kill
    }

    /** Signals the process after that many acknowledgments, and returns its last line. */
    private String run(int commands, Consumer<ProcessHandle> signal) throws IOException {
        Process process = start();
        try (BufferedReader output = process.inputReader(UTF_8)) {
            String last = "";
            int seen = 0;
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                last = line;
                String[] words = line.split(" ", 2);
                if (words[0].equals("recovered")) {
                    assertThat(Long.parseLong(words[1]))
                            .as("recovered commands; %s", details())
                            .isGreaterThanOrEqualTo(acknowledged);
                } else if (words[0].equals("acknowledged")) {
                    acknowledged = Long.parseLong(words[1]);
                    if (++seen == commands) {
                        signal.accept(process.toHandle()); // leaves the output open
                    }
                }
            }
            assertThat(seen).as("commands; %s", details()).isGreaterThanOrEqualTo(commands);
            return last;
        } finally {
            process.destroyForcibly().onExit().join();
        }
    }

    private Process start() throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        // A killed process leaves its unpacked native libraries there.
                        "-Djava.io.tmpdir=" + directory,
                        "-Dlogback.configurationFile="
                                + Path.of("../../.mvn/logback-test.xml").toAbsolutePath(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Writer.class.getName(),
                        writer.getName(),
                        directory.toString())
                .redirectError(directory.resolve("stderr").toFile())
                .start();
    }

    private String details() throws IOException {
        return "seed " + SEED + "\n" + Files.readString(directory.resolve("stderr"));
    }
}
