package dev.lockstep.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Freezes the phrases by which one release recognizes a message of another. */
class FrozenTextTest {
    private static final Map<String, Path> SOURCES = new HashMap<>();

    @BeforeAll
    static void findSources() throws IOException {
        for (Path module : PublishedModules.folders()) {
            try (Stream<Path> files = Files.walk(module.resolve("src/main/java"))) {
                files.forEach(file -> SOURCES.put(file.getFileName().toString(), file));
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    is already a member                  | ChangeRefusal
                    the command is held back             | ReplyFields
                    connected with boot                  | HostIdentity
                    , but runs on a copy                 | TakeoverCheck
                    group's quota for                    | QuotaPool LockstepLockProvider
                    is not in this set: it is on         | BackupManifest
                    there is no connection to the member | MemberChecks OutageAnalysis
                    Keep its data                        | MemberChecks Causes
                    knows no leader                      | ReadinessCheck
                    no leader with a quorum              | ClusterChecks
                    not found; use /live                 | Exchange AdminClient
                    """)
    void phraseIsDocumentedAndUnchanged(String phrase, String classes) throws IOException {
        assertThat(Files.readString(Path.of("../docs/internals/wire-format.md")))
                .contains("| `" + phrase + "` |");
        for (String name : classes.split(" ", -1)) {
            assertThat(Files.readAllLines(SOURCES.get(name + ".java")))
                    .as("a string literal in %s", name)
                    .anyMatch(line -> line.contains("\"") && line.contains(phrase));
        }
    }
}
