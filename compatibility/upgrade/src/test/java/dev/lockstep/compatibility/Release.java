package dev.lockstep.compatibility;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;

/** A released commit, which this module's pom.xml names. It is built on first use. */
enum Release {
    FIRST("lockstep.first-release"),
    SECOND("lockstep.second-release"),
    THIRD("lockstep.third-release"),
    FOURTH("lockstep.fourth-release"),
    FIFTH("lockstep.fifth-release"),
    SIXTH("lockstep.sixth-release"),
    SEVENTH("lockstep.seventh-release"),
    EIGHTH("lockstep.eighth-release"),
    NINTH("lockstep.released");

    private final String property;

    Release(String property) {
        this.property = property;
    }

    static Release latest() {
        return values()[values().length - 1];
    }

    /** Returns this release and the later ones, or for a sample only this one and the last two. */
    List<Release> andLater() {
        boolean isSample = Boolean.getBoolean("lockstep.sample");
        Release previous = values()[values().length - 2];
        return EnumSet.range(this, latest()).stream()
                .filter(each -> !isSample || each == this || each.compareTo(previous) >= 0)
                .toList();
    }

    /**
     * Returns the release's jars, and this version's Jackson and ShedLock, which the KV server does
     * not bring. From release 0.5 on they include the bank example, which brings that release's
     * RocksDB.
     */
    Version version() throws IOException, InterruptedException {
        Path directory = build();
        List<Path> jars = new ArrayList<>(jarsIn(directory.resolve("lib")));
        if (compareTo(FIFTH) >= 0) {
            Path bank = directory.resolve("source/examples/bank/target");
            jars.addAll(jarsIn(bank));
            jarsIn(bank.resolve("lib")).stream()
                    .filter(
                            jar ->
                                    Files.notExists(
                                            directory.resolve("lib").resolve(jar.getFileName())))
                    .forEach(jars::add);
        }
        Version.current().jars().stream()
                .filter(jar -> jar.getFileName().toString().matches("(jackson|shedlock)-.*"))
                .forEach(jars::add);
        return new Version(List.copyOf(jars));
    }

    private static List<Path> jarsIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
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
