package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compiles the release's examples, which hold the samples of its manual, against this version, and
 * runs their tests.
 *
 * <p>If an example needs the upgrade step of one of the {@link Breaks}, a patch in {@code
 * src/test/breaks} takes that step. To add one, run this test, edit the copy in {@code
 * target/released-examples}, and save the output of {@code git diff} there as {@code NAME.patch}.
 * NAME is a name in the break's row, with a hyphen for each run of punctuation. If the example
 * compiles without the patch, begin the patch with a line {@code Test: CLASS} that names a test
 * which then fails. Patches apply in the order of the rows.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReleasedExamplesIT {
    private static final Path COPY = Path.of("target/released-examples").toAbsolutePath();
    private static final Path PATCHES = Path.of("src/test/breaks").toAbsolutePath();

    private final Map<String, ReleasedExample> examples = new HashMap<>();
    private List<Path> patches;

    @BeforeAll
    void copyAndUpgradeTheExamples() throws Exception {
        Path archive = Path.of("target/released-examples.tar").toAbsolutePath();
        String commit = System.getProperty("lockstep.released");
        List<String> export = new ArrayList<>(List.of("git", "archive", "-o", archive.toString()));
        export.addAll(List.of(commit, "examples", "docs", "README.md", ".mvn", ".gitignore"));
        Program.runIn(Breaks.ROOT, export).requireSuccess();
        Program.run(List.of("rm", "-rf", COPY.toString()));
        Files.createDirectories(COPY);
        Program.runIn(COPY, List.of("tar", "-xf", archive.toString())).requireSuccess();

        patches =
                Breaks.names().stream()
                        .map(name -> name.replaceAll("^\\W+|\\W+$", "").replaceAll("\\W+", "-"))
                        .map(name -> PATCHES.resolve(name + ".patch"))
                        .filter(Files::exists)
                        .distinct()
                        .toList();
        if (Files.exists(PATCHES)) {
            try (Stream<Path> files = Files.list(PATCHES)) {
                assertThat(files.toList())
                        .as("each patch needs a row in CHANGELOG.md")
                        .allMatch(patches::contains);
            }
        }
        git("init");
        for (Path patch : patches) {
            git("apply", patch.toString());
        }
        git("add", ".");
    }

    @ParameterizedTest
    @CsvSource({
        "counter, !long",
        "map, !long",
        "scheduler, !long",
        "shards, !long",
        "bank, !long & !slow",
        "guide, !long & !slow",
        "kv, !long & !slow"
    })
    void examplePassesItsTests(String name, String tags) throws Exception {
        example(name).test(tags).requireSuccess();
    }

    /**
     * The build of today's example runs the others, on the same code. The KV server's slow tests
     * concern the server, which holds no sample, so they run only in that build.
     */
    @ParameterizedTest
    @Tag("long")
    @ValueSource(strings = {"bank", "guide"})
    void examplePassesItsSlowTestsOfChangedCode(String name) throws Exception {
        example(name).testChanged("slow & !long", Breaks.ROOT.resolve("examples/" + name));
    }

    @Test
    void everyPatchIsNeeded() throws Exception {
        for (Path patch : patches) {
            assertThat(worksWithout(patch))
                    .as("the examples work without %s, or it must name a test", patch)
                    .isFalse();
        }
    }

    /** Tries the first example that the patch changes. */
    private boolean worksWithout(Path patch) throws Exception {
        String text = Files.readString(patch);
        String name = Text.matches(text, "(?m)^--- a/examples/(\\w+)/").get(0);
        List<Path> files =
                Text.matches(text, "(?m)^--- a/(examples/" + name + "/.*)").stream()
                        .map(COPY::resolve)
                        .toList();
        ReleasedExample example = example(name);
        git("apply", "--reverse", "-C0", patch.toString());
        try {
            return example.worksAfterChanging(files, Text.matches(text, "(?m)^Test: (\\S+)"));
        } finally {
            git("checkout", ".");
            git("clean", "--force");
        }
    }

    private ReleasedExample example(String name) throws Exception {
        if (!examples.containsKey(name)) {
            examples.put(name, new ReleasedExample(COPY.resolve("examples/" + name)));
        }
        return examples.get(name);
    }

    private static void git(String... arguments) throws Exception {
        Program.runIn(COPY, Stream.concat(Stream.of("git"), Stream.of(arguments)).toList())
                .requireSuccess();
    }
}
