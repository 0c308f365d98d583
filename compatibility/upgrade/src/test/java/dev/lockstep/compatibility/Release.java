package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The latest release, whose commit this module's pom.xml names. It is built on first use. */
final class Release {
    private static Path directory;
    private static Version version;

    private Release() {}

    /** Returns the release's jars, and the test programs compiled against them. */
    static synchronized Version version() throws IOException, InterruptedException {
        if (version == null) {
            List<Path> jars = new ArrayList<>();
            try (Stream<Path> files = Files.list(build().resolve("lib"))) {
                files.sorted().forEach(jars::add);
            }
            // The KV server does not bring these libraries.
            jars.addAll(named("(jackson|rocksdbjni)-.*", classPathOf("guide")));
            jars.addAll(named("shedlock-.*", Version.current().jars()));
            version = new Version(List.copyOf(jars), compilePrograms(jars));
        }
        return version;
    }

    /** Returns the root of the release's source tree. */
    static Path source() throws IOException, InterruptedException {
        return build().resolve("source");
    }

    /** Returns the dependencies of the tests of one of the release's examples. */
    static List<Path> classPathOf(String example) throws IOException, InterruptedException {
        Path list = source().resolve("examples/" + example + "/target/class-path");
        return Stream.of(Files.readString(list).split(File.pathSeparator)).map(Path::of).toList();
    }

    static List<Path> named(String regex, List<Path> jars) {
        return jars.stream().filter(jar -> jar.getFileName().toString().matches(regex)).toList();
    }

    /** Only sources are compatible, so each class with a main method must compile on both. */
    private static Path compilePrograms(List<Path> jars) throws IOException {
        Path sources = Path.of("src/test/java");
        List<Path> programs = new ArrayList<>();
        try (Stream<Path> files = Files.list(sources.resolve("dev/lockstep/compatibility"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file).contains("\n    public static void main(")) {
                    programs.add(file);
                }
            }
        }
        Path classes = Files.createTempDirectory(Path.of("target"), "programs");
        assertThat(Javac.errors(programs, sources, jars, classes))
                .as("the test programs may use only the release's API")
                .isEmpty();
        return classes;
    }

    /** The test JVMs share one build, so they take turns. */
    private static synchronized Path build() throws IOException, InterruptedException {
        if (directory != null) {
            return directory;
        }
        String commit = System.getProperty("lockstep.released");
        Path build = Path.of("target", commit).toAbsolutePath();
        try (FileChannel turn =
                FileChannel.open(
                        Path.of("target", commit + ".lock"),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE)) {
            var unused = turn.lock();
            Program.run(
                    List.of(
                            "./build-release",
                            commit,
                            build.toString(),
                            Path.of(System.getProperty("maven.home"), "bin", "mvn").toString(),
                            "-Dmaven.repo.local=" + System.getProperty("maven.repo.local")));
        }
        directory = build;
        return directory;
    }
}
