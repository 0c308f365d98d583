package dev.lockstep.raft.config;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Detects syntax of shells and other file formats, which a value would contain literally. */
final class ForeignSyntax {
    private static final String QUOTE = "[\"'`\\p{Pi}\\p{Pf}\\u201A\\u201E\\uFF02]";
    private static final Form INVISIBLE =
            form("an invisible or undecodable character", "[\\p{Cf}\\uFFFD]");

    private static final List<Form> IN_NAMES =
            List.of(
                    form("a quotation mark", "^" + QUOTE + "|" + QUOTE + "$|[\"\\u201C-\\u201E]"),
                    form("a leading ~", "^~"),
                    form("a variable", "\\$[{(A-Za-z_]|%[A-Za-z_]\\w{2,}%|\\{\\{"),
                    form("a trailing comment", "\\h(#|;|//|/\\*|!\\h|--\\h)|[#;]\\h"),
                    form("a stray separator", "^=|[;,]$"),
                    INVISIBLE);

    /** A generated secret may have any symbol anywhere, so only whole forms count. */
    private static final List<Form> IN_SECRETS =
            List.of(
                    form("quotation marks around it", "^" + QUOTE + ".*" + QUOTE + "$"),
                    form("the form of a variable", "^(\\$\\{.*}|\\$\\(.*\\)|\\$\\w+|%\\w+%)$"),
                    form("a trailing comment", "\\h(#|;|//)"),
                    INVISIBLE);

    private ForeignSyntax() {}

    /** Describes what was found in a path, a name or an address. */
    static Optional<String> inName(String text) {
        return find(IN_NAMES, text);
    }

    /** Describes what was found in a password or a token. */
    static Optional<String> inSecret(String text) {
        return find(IN_SECRETS, text);
    }

    private static Optional<String> find(List<Form> forms, String text) {
        return forms.stream()
                .filter(form -> form.pattern().matcher(text).find())
                .map(Form::description)
                .findFirst();
    }

    private static Form form(String description, String regex) {
        return new Form(description, Pattern.compile(regex));
    }

    private record Form(String description, Pattern pattern) {}
}
