package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the code blocks of the manual are excerpts of sources that the build compiles. */
class ManualSamplesTest {
    private static final Path ROOT = Path.of("../..");

    @Test
    void everyJavaBlockIsCompiled() throws IOException {
        String sources =
                unindent(
                        read(
                                ".java",
                                "examples/guide/src",
                                "examples/counter/src",
                                "examples/scheduler/src",
                                "examples/shards/src"));
        String manual =
                read(
                        ".md",
                        "README.md",
                        "docs/guides",
                        "docs/operations",
                        "docs/reference/coordination.md",
                        "docs/reference/errors.md",
                        "docs/reference/migration.md",
                        "docs/reference/rocksdb.md",
                        "docs/reference/snapshots.md",
                        "docs/reference/state-machine.md");
        assertBlocksAreIn(sources, "java", manual);
    }

    @Test
    void everyBlockOfTheKotlinGuideIsCompiled() throws IOException {
        String sources = unindent(read(".kt", "compatibility/consumers/src/it/kotlin/src"));
        assertBlocksAreIn(sources, "kotlin", read(".md", "docs/guides/kotlin.md"));
    }

    private static void assertBlocksAreIn(String sources, String language, String manual) {
        Pattern fence = Pattern.compile("```" + language + "\\R(.*?)```", Pattern.DOTALL);
        List<String> blocks = fence.matcher(manual).results().map(block -> block.group(1)).toList();

        assertThat(blocks)
                .isNotEmpty()
                .filteredOn(block -> !sources.contains(unindent(block)))
                .as("blocks that are in no example")
                .isEmpty();
    }

    private static String unindent(String text) {
        return text.replaceAll("(?m)^ +", "");
    }

    private static String read(String suffix, String... paths) throws IOException {
        StringBuilder text = new StringBuilder();
        for (String path : paths) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(path))) {
                for (Path file : files.filter(f -> f.toString().endsWith(suffix)).toList()) {
                    text.append(Files.readString(file));
                }
            }
        }
        return text.toString();
    }
}
