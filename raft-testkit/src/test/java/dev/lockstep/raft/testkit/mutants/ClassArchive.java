package dev.lockstep.raft.testkit.mutants;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A class-data archive of the JDK and the test libraries, whose loading otherwise costs more than
 * most tests. It holds no class of the project, so it cannot hide a mutant.
 */
final class ClassArchive {
    /** Tests that load the usual parts of JUnit, AssertJ and Logback. */
    private static final List<String> TRAINING =
            List.of(MutantTest.class.getName(), "dev.lockstep.raft.testkit.DeadlineTest");

    /** These come first in every class path, so all modules must use the same versions. */
    private static final String ARCHIVED = "(junit|opentest4j|assertj|logback|slf4j)-.*\\.jar";

    private final Path root;
    private final String classPath;
    private final String libraries;
    private final Path file;

    ClassArchive(Path root, String classPath) {
        this.root = root;
        this.classPath = classPath;
        this.libraries =
                Stream.of(classPath.split(File.pathSeparator))
                        .filter(entry -> new File(entry).getName().matches(ARCHIVED))
                        .collect(Collectors.joining(File.pathSeparator));
        int key = (Runtime.version() + libraries).hashCode();
        this.file = root.resolve("raft-testkit/target/mutants/%08x.jsa".formatted(key));
    }

    /** Returns the archived jars, with which a class path must begin. */
    String libraries() {
        return libraries;
    }

    /** Returns the JVM option that uses the archive, or the JDK's own if there is none. */
    String option() {
        return Files.exists(file) ? "-XX:SharedArchiveFile=" + file : "-Xshare:auto";
    }

    /** Creates the archive unless it exists. A failure only makes the tests start more slowly. */
    void create() throws IOException, InterruptedException {
        if (Files.exists(file)) {
            return;
        }
        Files.createDirectories(file.getParent());
        Path list = file.resolveSibling("archive.classes");
        List<String> training =
                List.of(
                        "-XX:DumpLoadedClassList=" + list,
                        "-cp",
                        classPath,
                        MutantProcess.class.getName(),
                        "tests");
        java(Stream.concat(training.stream(), TRAINING.stream()).toList());
        java(
                List.of(
                        "-Xshare:dump",
                        "-XX:SharedClassListFile=" + list,
                        "-XX:SharedArchiveFile=" + file,
                        "-cp",
                        libraries));
    }

    private void java(List<String> arguments) throws IOException, InterruptedException {
        List<String> command = MutantProcess.command(root);
        command.add(MutantRunner.SHORT_RUN);
        command.addAll(arguments);
        new ProcessBuilder(command)
                .directory(root.resolve("raft-testkit").toFile())
                .redirectErrorStream(true)
                .redirectOutput(file.resolveSibling("archive.log").toFile())
                .start()
                .waitFor();
    }
}
