package dev.lockstep.raft.spring;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Generates the IDE metadata from the manual's key tables, which raft-config checks against its
 * loader. Run this file with {@code java} from the repository's root.
 */
final class MetadataGenerator {
    static final String OUTPUT =
            "extensions/raft-spring-boot-starter/src/main/resources/META-INF/spring-configuration-metadata.json";

    private static final Pattern ROW =
            Pattern.compile("(?m)^\\| `([a-z.-]+)` \\| (.+?) \\| (.+) \\|$");

    /** The manual lists the {@code tls} keys once, and they exist under each of these prefixes. */
    private static final List<String> TLS_PREFIXES =
            List.of("", "admin.", "client-server.", "client.");

    private MetadataGenerator() {}

    public static void main(String[] args) throws IOException {
        Files.writeString(Path.of(OUTPUT), generate(Path.of("")));
    }

    static String generate(Path root) throws IOException {
        List<String> properties = new ArrayList<>();
        for (String page : List.of("reference/configuration.md", "reference/spring-boot.md")) {
            Matcher row = ROW.matcher(Files.readString(root.resolve("docs/" + page)));
            while (row.find()) {
                String key = row.group(1);
                for (String prefix : key.startsWith("tls.") ? TLS_PREFIXES : List.of("")) {
                    String meaning = row.group(3).replace("`tls.", "`" + prefix + "tls.");
                    properties.add(property(prefix + key, row.group(2), meaning));
                }
            }
        }
        properties.add(
                json(
                        "lockstep.groups",
                        "java.util.Map<java.lang.String,java.lang.Object>",
                        "Options of one group, as lockstep.groups.NAME.KEY",
                        ""));
        return "{\n  \"properties\": [\n" + String.join(",\n", properties) + "\n  ]\n}\n";
    }

    private static String property(String key, String defaultCell, String meaning) {
        String name = key.matches("(lockstep|management)\\..*") ? key : "lockstep." + key;
        if (defaultCell.matches("`[^`]+`")) {
            String value = defaultCell.replace("`", "").replace("iB", "B");
            return json(name, type(value, meaning), meaning, value);
        }
        String note = defaultCell.startsWith("required") ? "" : ". Default: " + defaultCell;
        return json(name, type("", meaning), meaning + note, "");
    }

    /** Sizes are strings, because an IDE would mark 64MiB and auto as an invalid DataSize. */
    private static String type(String value, String meaning) {
        if (meaning.startsWith("List of")) {
            return "java.util.List<java.lang.String>";
        } else if (value.matches("true|false") || meaning.startsWith("Whether")) {
            return "java.lang.Boolean";
        } else if (value.matches("\\d+(ms|s|m|h)")) {
            return "java.time.Duration";
        }
        return value.matches("[1-9]\\d*") ? "java.lang.Integer" : "java.lang.String";
    }

    private static String json(String name, String type, String markdown, String value) {
        String description =
                markdown.replaceAll("\\[(.+?)]\\(.+?\\)", "$1")
                        .replace("`", "")
                        .replaceAll("[\"\\\\]", "\\\\$0");
        String literal = type.matches(".*(Boolean|Integer)") ? value : "\"" + value + "\"";
        return "    {\"name\": \"%s\", \"type\": \"%s\", \"description\": \"%s.\"%s}"
                .formatted(
                        name,
                        type,
                        description,
                        value.isEmpty() ? "" : ", \"defaultValue\": " + literal);
    }
}
