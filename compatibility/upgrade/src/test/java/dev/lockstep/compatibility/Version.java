package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One version of Lockstep and the KV server, with their dependencies. */
record Version(List<Path> jars) {
    static Version current() {
        return new Version(
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                        .map(Path::of)
                        .filter(Files::isRegularFile)
                        .toList());
    }

    /** Returns the released version, building it from git history on first use. */
    static Version released() throws IOException, InterruptedException {
        String commit = System.getProperty("lockstep.released");
        Path directory = Path.of("target", commit).toAbsolutePath();
        run(
                List.of(
                        "./build-release",
                        commit,
                        directory.toString(),
                        Path.of(System.getProperty("maven.home"), "bin", "mvn").toString(),
                        "-Dmaven.repo.local=" + System.getProperty("maven.repo.local")));
        try (Stream<Path> jars = Files.list(directory.resolve("lib"))) {
            return new Version(jars.sorted().toList());
        }
    }

    Path jar(String artifact) {
        return jars.stream()
                .filter(jar -> jar.getFileName().toString().matches(artifact + "-\\d.*\\.jar"))
                .findFirst()
                .orElseThrow(() -> new AssertionError(artifact + " is not among " + jars));
    }

    /** Returns this version with one artifact taken from another version. */
    Version with(String artifact, Version from) {
        List<Path> mixed = new ArrayList<>(jars);
        mixed.set(mixed.indexOf(jar(artifact)), from.jar(artifact));
        return new Version(mixed);
    }

    String classPath() {
        return jars.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }

    /** Runs this version's {@code lockstep-storage} and requires it to succeed. */
    void storageTool(Object... arguments) throws IOException, InterruptedException {
        Stream<String> java =
                Stream.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        classPath(),
                        "dev.lockstep.raft.storage.tools.Main");
        run(Stream.concat(java, Stream.of(arguments).map(Object::toString)).toList());
    }

    private static void run(List<String> command) throws IOException, InterruptedException {
        Path output = Files.createTempFile(Path.of("target"), "command", ".log");
        Process process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            process.getOutputStream().close();
            boolean succeeded = process.waitFor(10, TimeUnit.MINUTES) && process.exitValue() == 0;
            assertThat(succeeded).as("%s printed:%n%s", command, Files.readString(output)).isTrue();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
            Files.delete(output);
        }
    }
}
