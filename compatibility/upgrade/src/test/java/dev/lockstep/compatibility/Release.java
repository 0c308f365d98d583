package dev.lockstep.compatibility;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/** A released commit, which this module's pom.xml names. It is built on first use. */
enum Release {
    FIRST("lockstep.first-release"),
    SECOND("lockstep.second-release"),
    THIRD("lockstep.third-release"),
    FOURTH("lockstep.released");

    private final String property;

    Release(String property) {
        this.property = property;
    }

    /**
     * Returns the release's jars, and this version's Jackson, which the KV server does not bring.
     */
    Version version() throws IOException, InterruptedException {
        try (Stream<Path> jars = Files.list(build().resolve("lib"))) {
            Stream<Path> jackson =
                    Version.current().jars().stream()
                            .filter(jar -> jar.getFileName().toString().startsWith("jackson-"));
            return new Version(Stream.concat(jars.sorted(), jackson).toList());
        }
    }

    /** Returns the root of the release's source tree. */
    Path source() throws IOException, InterruptedException {
        return build().resolve("source");
    }

    /** The test JVMs share one build of each release, so they take turns. */
    private synchronized Path build() throws IOException, InterruptedException {
        String commit = System.getProperty(property);
        Path directory = Path.of("target", commit).toAbsolutePath();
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
                            directory.toString(),
                            Path.of(System.getProperty("maven.home"), "bin", "mvn").toString(),
                            "-Dmaven.repo.local=" + System.getProperty("maven.repo.local")));
        }
        return directory;
    }
}
