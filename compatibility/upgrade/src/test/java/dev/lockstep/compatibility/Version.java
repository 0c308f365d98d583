package dev.lockstep.compatibility;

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

/**
 * One version of Lockstep and the KV server, with their dependencies.
 *
 * @param programs the classes of the test programs, compiled against that version
 */
record Version(List<Path> jars, Path programs) {
    /** The main class of the {@code lockstep} command. */
    static final String COMMAND = "dev.lockstep.raft.cli.Main";

    static final String JAVA = Path.of(System.getProperty("java.home"), "bin", "java").toString();

    static Version current() {
        return new Version(
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                        .map(Path::of)
                        .filter(Files::isRegularFile)
                        .toList(),
                Path.of("target", "test-classes"));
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
        words.addAll(List.of("-cp", classPath() + File.pathSeparator + programs, main));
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
        return join(jars);
    }

    static String join(List<Path> paths) {
        return paths.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }

    /** Verifying bytecode takes a fifth of a start. */
    private List<String> jvmOptions() {
        try {
            return List.of(
                    "-XX:+UnlockDiagnosticVMOptions",
                    "-XX:-BytecodeVerificationRemote",
                    "-XX:SharedArchiveFile=" + ClassArchive.of(this));
        } catch (IOException | InterruptedException e) {
            throw new AssertionError("could not archive the classes of " + jars, e);
        }
    }

    /** Runs a class that must succeed, and returns its output. */
    String run(String main, Object... arguments) throws IOException, InterruptedException {
        return Program.run(command(jvmOptions(), main, arguments));
    }

    /** Runs this version's {@code lockstep} command. The current one needs no JVM of its own. */
    Program.Result lockstep(List<String> words) throws IOException, InterruptedException {
        if (!equals(current())) {
            return Program.runIn(Path.of("."), command(jvmOptions(), COMMAND, words.toArray()));
        }
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        int exit = Main.run(Map.of(), out, out, words.toArray(String[]::new));
        return new Program.Result(exit, text.toString());
    }
}
