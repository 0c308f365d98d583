package dev.lockstep.raft.testkit.mutants;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Lists the test classes to run against a mutant, the fastest and most relevant first. It scans the
 * sources, because the output directory may still hold classes that were moved or renamed.
 */
final class CandidateTests {
    private static final Pattern SLOW_CLASS = Pattern.compile("(?m)^@Tag\\(\"(slow|long)\"\\)");

    /** Tests selected by a glob relative to {@code dev/lockstep/raft}. */
    record Selection(String module, String glob) {}

    private static final List<Selection> PROTOCOL =
            List.of(
                    new Selection("raft-core", "quorum/**"),
                    new Selection("raft-core", "core/**"),
                    new Selection("raft-testkit", "testkit/scenario/**"));
    private static final List<Selection> RUNTIME =
            List.of(new Selection("raft-core", "{model,message,applied,runtime}/**"));
    private static final List<Selection> STORAGE =
            List.of(new Selection("raft-storage", "storage/**"));

    /** Run last, because they use real threads. Omits the testkit's sub-packages, such as this. */
    private static final List<Selection> HOSTS =
            List.of(
                    new Selection("raft-core", "node/**"),
                    new Selection("raft-testkit", "testkit/*"));

    private final Path root;

    CandidateTests(Path root) {
        this.root = root;
    }

    List<String> forMutant(Mutant mutant) throws IOException {
        boolean storage =
                mutant.edits().stream().anyMatch(edit -> edit.file().startsWith("raft-storage/"));
        List<List<Selection>> stages =
                storage
                        ? List.of(STORAGE, PROTOCOL, RUNTIME, HOSTS)
                        : List.of(PROTOCOL, RUNTIME, STORAGE, HOSTS);
        List<String> tests = new ArrayList<>();
        for (List<Selection> stage : stages) {
            tests.addAll(list(stage));
        }
        return tests;
    }

    /** Returns the qualified names of the selected classes, with the slow ones last. */
    List<String> list(List<Selection> stage) throws IOException {
        List<String> tests = new ArrayList<>();
        List<String> slow = new ArrayList<>();
        for (Selection selection : stage) {
            Path folder = root.resolve(selection.module()).resolve("src/test/java");
            for (Path source : sources(folder, selection.glob())) {
                String name =
                        source.toString().replace(".java", "").replace(File.separatorChar, '.');
                boolean isSlow =
                        SLOW_CLASS.matcher(Files.readString(folder.resolve(source))).find();
                (isSlow ? slow : tests).add(name);
            }
        }
        tests.addAll(slow);
        return tests;
    }

    private static List<Path> sources(Path folder, String glob) throws IOException {
        var matcher =
                folder.getFileSystem()
                        .getPathMatcher("glob:dev/lockstep/raft/" + glob + "Test.java");
        try (Stream<Path> files = Files.walk(folder)) {
            List<Path> found =
                    files.map(folder::relativize).filter(matcher::matches).sorted().toList();
            if (found.isEmpty()) {
                throw new IllegalStateException(
                        "no tests match " + glob + " in " + folder + "; update CandidateTests");
            }
            return found;
        }
    }
}
