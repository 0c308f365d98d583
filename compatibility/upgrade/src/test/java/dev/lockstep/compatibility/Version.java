package dev.lockstep.compatibility;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One version of Lockstep and the KV server, with their dependencies. */
record Version(List<Path> jars) {
    /** The main class of the {@code lockstep} command. */
    static final String COMMAND = "dev.lockstep.raft.cli.Main";

    static Version current() {
        return new Version(
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                        .map(Path::of)
                        .filter(Files::isRegularFile)
                        .toList());
    }

    Path jar(String artifact) {
        return jars.stream()
                .filter(
                        jar ->
                                jar.getFileName()
                                        .toString()
                                        .matches(artifact + "-\\d.*(?<!-tests)\\.jar"))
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

    /** Returns the command that runs a class of this version, or of these tests on it. */
    List<String> command(String main, Object... arguments) {
        Stream<String> java =
                Stream.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-ea",
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        classPath() + File.pathSeparator + Path.of("target", "test-classes"),
                        main);
        return Stream.concat(java, Stream.of(arguments).map(Object::toString)).toList();
    }

    /** Runs a class that must succeed, and returns its output. */
    String run(String main, Object... arguments) throws IOException, InterruptedException {
        return Program.run(command(main, arguments));
    }

    void storageTool(Object... arguments) throws IOException, InterruptedException {
        run("dev.lockstep.raft.storage.tools.Main", arguments);
    }
}
