package dev.lockstep.raft.testkit.scenario;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/** Creates a test for each scenario file in a folder, for use in a {@code @TestFactory}. */
public final class Scenarios {
    /**
     * The system property that makes each test update its expected output instead of checking it.
     */
    public static final String REWRITE = "scenario.rewrite";

    private Scenarios() {}

    /**
     * Returns one test per {@code .txt} file, sorted by name.
     *
     * @param folder a folder in the source tree, so that rewriting updates the sources
     * @param worlds supplies a new interpreter for each file
     * @throws IOException if the folder cannot be read
     */
    public static Stream<DynamicTest> in(Path folder, Supplier<ScenarioInterpreter> worlds)
            throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.list(folder)) {
            files = all.filter(file -> file.toString().endsWith(".txt")).sorted().toList();
        }
        return files.stream()
                .map(
                        file ->
                                DynamicTest.dynamicTest(
                                        file.getFileName().toString(),
                                        () -> {
                                            ScenarioFile scenario = ScenarioFile.read(file);
                                            if (Boolean.getBoolean(REWRITE)) {
                                                scenario.rewrite(worlds.get());
                                            } else {
                                                scenario.run(worlds.get());
                                            }
                                        }));
    }
}
