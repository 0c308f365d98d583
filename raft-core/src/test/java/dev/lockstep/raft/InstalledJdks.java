package dev.lockstep.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs a part of a test in a JVM of its own, which can have other options or another version. */
public final class InstalledJdks {
    private static final int FIRST_WITH_VIRTUAL_THREADS = 21;
    private static final Path INSTALLED = Path.of("/usr/lib/jvm");

    private InstalledJdks() {}

    public static Path current() {
        return Path.of(System.getProperty("java.home"));
    }

    /** Returns the greatest JDK that has virtual threads, or skips the test if there is none. */
    public static Path withVirtualThreads(Comparator<Integer> versionOrder) throws IOException {
        List<Path> homes = new ArrayList<>(List.of(current()));
        System.getenv()
                .forEach(
                        (name, value) -> {
                            if (name.matches("(JAVA|JDK).*HOME.*")) {
                                homes.add(Path.of(value));
                            }
                        });
        if (Files.isDirectory(INSTALLED)) {
            try (Stream<Path> all = Files.list(INSTALLED)) {
                all.forEach(homes::add);
            }
        }
        homes.removeIf(home -> version(home) < FIRST_WITH_VIRTUAL_THREADS);
        assumeTrue(
                !homes.isEmpty(),
                "needs a JDK 21 or newer in "
                        + INSTALLED
                        + ", or one that a variable such as JAVA_HOME_25_X64 names");
        return homes.stream()
                .max(Comparator.comparing(InstalledJdks::version, versionOrder))
                .orElseThrow();
    }

    /** Returns 0 for a directory that is no JDK. */
    private static int version(Path home) {
        Properties release = new Properties();
        try (Reader file = Files.newBufferedReader(home.resolve("release"))) {
            release.load(file);
        } catch (IOException e) {
            return 0;
        }
        String version = release.getProperty("JAVA_VERSION", "0").replace("\"", "");
        return Integer.parseInt(version.replaceAll("\\D.*", ""));
    }

    /** Runs a main class on the test's class path, and fails with its output unless it exits 0. */
    public static void run(
            Path home, Path directory, List<String> options, Class<?> main, String... arguments)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(home.resolve("bin").resolve("java").toString());
        command.add("-ea");
        command.add("-Djava.io.tmpdir=" + directory);
        command.add(
                "-Dlogback.configurationFile="
                        + System.getProperty("logback.configurationFile", ""));
        command.addAll(options);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        command.addAll(List.of(arguments));
        Path output = directory.resolve("output");
        Process process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            boolean ended = process.waitFor(4, TimeUnit.MINUTES);
            assertThat(ended && process.exitValue() == 0).as(Files.readString(output)).isTrue();
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
