package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The table "Breaks" in CHANGELOG.md, which is the only list of deliberate breaks. The gate reads
 * the names in backticks in the first column. The words of that cell tell their {@link Kind}.
 *
 * <p>A difference from the release fails unless a row names it, and so does a name without such a
 * difference. A row of no kind describes behavior. Any row can have a patch for the release's
 * examples; see {@link ReleasedExamplesIT}.
 */
final class Breaks {
    static final Path ROOT = Path.of("../..");

    enum Kind {
        /**
         * {@code Type}, {@code Type.member}, {@code Type.method(int, Other)} or {@code new Type}.
         * For an added abstract method, the name is {@code implements Type} or {@code extends
         * Type}.
         */
        API("not compile"),

        /** A configuration key, a metric, a flag, or a command's flag, as in {@code status -v}. */
        NAME("(is|are) unknown"),

        /** An admin route, such as {@code /v1/cluster}. */
        ROUTE("404"),

        /**
         * A chart value that is gone, narrower or has another default, such as {@code tls.perNode}.
         */
        CHART("[Cc]hart value");

        private final Pattern words;

        Kind(String words) {
            this.words = Pattern.compile(words);
        }
    }

    private Breaks() {}

    /** Returns the names in all rows, in the table's order. */
    static List<String> names() throws IOException {
        return namesIn(cell -> true);
    }

    static List<String> names(Kind kind) throws IOException {
        return namesIn(kind.words.asPredicate());
    }

    /** Requires that the rows of a kind name exactly the differences that a test has found. */
    static void assertListed(Kind kind, Collection<String> found) throws IOException {
        Set<String> unlisted = new TreeSet<>(found);
        unlisted.removeAll(names(kind));
        Set<String> stale = new TreeSet<>(names(kind));
        stale.removeAll(found);
        assertThat(unlisted.isEmpty() && stale.isEmpty())
                .withFailMessage(
                        "The rows with '%s' in CHANGELOG.md lack the breaks %s,%n"
                                + "and name these, which have not changed: %s",
                        kind.words, unlisted, stale)
                .isTrue();
    }

    private static List<String> namesIn(Predicate<String> isWanted) throws IOException {
        String changelog = Files.readString(ROOT.resolve("CHANGELOG.md"));
        String table = Text.matches(changelog, "(?s)\n### Breaks\n(.*?)(?:\n#|$)").get(0);
        List<String> names = new ArrayList<>();
        for (String row : Text.matches(table, "(?m)^\\|(.*)")) {
            String[] cells = row.split("(?<!\\\\)\\|", -1);
            assertThat(cells[2]).as("the upgrade step of %s", row).isNotBlank();
            if (isWanted.test(cells[0])) {
                names.addAll(Text.matches(cells[0], "`([^`]+)`"));
            }
        }
        return names;
    }
}
