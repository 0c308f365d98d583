package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** One example in a copy of the release, with this version's jars in place of the release's. */
final class ReleasedExample {
    /**
     * The tests that say nothing about the library: the comparison of the manual with its samples,
     * and those of the KV server's deployment files and internals. The latter run on a stub of
     * {@code RaftGroup}.
     */
    private static final String OMITTED =
            ".*\\.(ManualSamples|AlertRules|AotCache|ClientOptions|KubernetesManifest|RolloutScript"
                    + "|SystemdUnit)Test|.*\\.examples\\.kv\\.\\w+\\..*";

    private static final String TESTS = ".*(Test|IT)";

    private final Path directory;
    private final Path classes;
    private final List<Path> classPath = new ArrayList<>();

    /** Compiles the example and its tests. */
    ReleasedExample(Path directory) throws IOException, InterruptedException {
        this.directory = directory;
        classes = directory.resolve("target/classes");
        classPath.add(classes);
        classPath.add(directory.resolve("src/test/resources"));
        classPath.add(directory.resolve("src/main/resources"));
        Version current = Version.current();
        for (Path jar : Release.classPathOf(directory.getFileName().toString())) {
            String name = jar.getFileName().toString();
            boolean isOwn = name.matches("(raft|example)-.*");
            classPath.add(isOwn ? current.jar(name.replaceFirst("-\\d.*", "")) : jar);
        }
        classPath.addAll(Release.named("(junit-platform|open-test-reporting)-.*", current.jars()));

        List<Path> files = new ArrayList<>(sources("src/main/java"));
        files.addAll(sources("src/test/java"));
        assertThat(Javac.errors(files, directory.resolve("src/test/java"), classPath, classes))
                .as("the release's example; see %s", ReleasedExamplesIT.class.getSimpleName())
                .isEmpty();
    }

    /** Runs the tests whose tags match an expression. */
    Program.Result test(String tags) throws IOException, InterruptedException {
        String scan = "--scan-class-path=" + classes;
        return junit(classPath, List.of(scan, "--include-tag=" + tags, "--fail-if-no-tests"));
    }

    /** Requires that the matching tests pass, except those with the same code in another copy. */
    void testChanged(String tags, Path copy) throws IOException, InterruptedException {
        Path tests = Path.of("src/test/java");
        List<String> selection = new ArrayList<>();
        for (Path file : ExampleSources.affected(directory, copy)) {
            String name = file.startsWith(tests) ? className(tests.relativize(file)) : "";
            if (name.matches(TESTS) && !name.matches(OMITTED)) {
                selection.add("--select-class=" + name);
            }
        }
        if (!selection.isEmpty()) {
            selection.add("--include-tag=" + tags);
            junit(classPath, selection).requireSuccess();
        }
    }

    /** Returns whether changed files compile, and a test class then passes if one is given. */
    boolean worksAfterChanging(List<Path> files, List<String> tests)
            throws IOException, InterruptedException {
        Path changed = Files.createTempDirectory(classes.getParent(), "changed");
        List<Path> path = new ArrayList<>(classPath);
        path.add(0, changed);
        List<Path> sources = files.stream().filter(ReleasedExample::isSource).toList();
        if (!sources.isEmpty() && !Javac.errors(sources, changed, path, changed).isEmpty()) {
            return false;
        }
        for (String test : tests) {
            Program.Result result =
                    junit(path, List.of("--select-class=" + test, "--fail-if-no-tests"));
            assertThat(result.output()).as("the run of %s", test).contains("tests failed");
            if (result.exit() == 1) {
                return false;
            }
        }
        return true;
    }

    private Program.Result junit(List<Path> path, List<String> selection)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(Version.JAVA, "-ea", "-XX:+UseSerialGC"));
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:MetaspaceSize=256m"));
        command.add("-Dlogback.configurationFile=../../.mvn/logback-test.xml");
        command.add("-Dkeystore.pkcs12.keyPbeIterationCount=1");
        command.add("-Djunit.jupiter.execution.timeout.default=5m");
        command.addAll(List.of("-cp", Version.join(path)));
        command.addAll(List.of("org.junit.platform.console.ConsoleLauncher", "execute"));
        command.addAll(List.of("--include-classname=" + TESTS, "--exclude-classname=" + OMITTED));
        command.addAll(List.of("--disable-ansi-colors", "--details=summary"));
        command.add("--reports-dir=target/reports");
        command.addAll(selection);
        return Program.runIn(directory, command);
    }

    private List<Path> sources(String folder) throws IOException {
        Path root = directory.resolve(folder);
        boolean isTest = folder.contains("test");
        try (Stream<Path> files = Files.walk(root)) {
            return files.filter(ReleasedExample::isSource)
                    .filter(file -> !isTest || !className(root.relativize(file)).matches(OMITTED))
                    .toList();
        }
    }

    private static boolean isSource(Path file) {
        return file.toString().endsWith(".java") && Files.exists(file);
    }

    private static String className(Path file) {
        return file.toString().replace(".java", "").replace(File.separatorChar, '.');
    }
}
