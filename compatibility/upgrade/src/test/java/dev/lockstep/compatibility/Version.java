package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.cli.Main;
import dev.lockstep.raft.harness.process.ScriptedNode;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One version of Lockstep and the KV server, with their dependencies. */
record Version(List<Path> jars, boolean isMixed) {
    /** The main class of the {@code lockstep} command. */
    static final String COMMAND = "dev.lockstep.raft.cli.Main";

    static final String JAVA = Path.of(System.getProperty("java.home"), "bin", "java").toString();

    Version(List<Path> jars) {
        this(jars, false);
    }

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
        return new Version(mixed, true);
    }

    /** Makes a KV server run this version from its next start. */
    void installOn(ScriptedNode node) {
        node.setClassPath(classPath());
        node.setJvmOptions(jvmOptions());
    }

    /** Returns the command that runs a class of this version, or of these tests on it. */
    List<String> command(List<String> options, String main, Object... arguments) {
        List<String> words = new ArrayList<>();
        words.addAll(
                List.of(
                        JAVA,
                        "-ea",
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-XX:MetaspaceSize=256m",
                        "-XX:TieredStopAtLevel=1"));
        words.addAll(options);
        words.addAll(
                List.of(
                        "-cp",
                        classPath() + File.pathSeparator + Path.of("target", "test-classes"),
                        main));
        Stream.of(arguments).map(Object::toString).forEach(words::add);
        return words;
    }

    /**
     * Starts a class, with its temporary files beside its output. A killed process leaves RocksDB's
     * library there.
     */
    Program start(Path output, String main, Object... arguments) throws IOException {
        List<String> options = new ArrayList<>(jvmOptions());
        options.add("-Djava.io.tmpdir=" + output.getParent());
        return new Program(command(options, main, arguments), output);
    }

    String classPath() {
        return jars.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }

    /** Verifying bytecode takes a fifth of a start, and can fail only if versions are mixed. */
    private List<String> jvmOptions() {
        if (isMixed) {
            return List.of();
        }
        List<String> options =
                new ArrayList<>(
                        List.of(
                                "-XX:+UnlockDiagnosticVMOptions",
                                "-XX:-BytecodeVerificationRemote"));
        try {
            if (ClassArchive.suits(this)) {
                options.add("-XX:SharedArchiveFile=" + ClassArchive.of(this));
            }
        } catch (IOException | InterruptedException e) {
            throw new AssertionError("could not archive the classes of " + jars, e);
        }
        return options;
    }

    /** Runs a class that must succeed, and returns its output. */
    String run(String main, Object... arguments) throws IOException, InterruptedException {
        return Program.run(command(jvmOptions(), main, arguments));
    }

    void storageTool(Object... arguments) throws IOException, InterruptedException {
        if (equals(current())) {
            lockstep(
                    Stream.concat(Stream.of("storage"), Stream.of(arguments).map(Object::toString))
                            .toList());
        } else {
            run("dev.lockstep.raft.storage.tools.Main", arguments);
        }
    }

    /** Runs the current {@code lockstep} command in this JVM, and requires it to succeed. */
    static void lockstep(List<String> words) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        String[] arguments = words.toArray(String[]::new);
        int exit = Main.run(Map.of(), out, out, arguments);
        // A transfer ends after one election timeout, which a stall of the disk can outlast.
        if (words.get(0).equals("transfer")
                && text.toString().contains("transfer was not confirmed")) {
            exit = Main.run(Map.of(), out, out, arguments);
        }
        assertThat(exit).as("%s printed:%n%s", words, text).isZero();
    }
}
