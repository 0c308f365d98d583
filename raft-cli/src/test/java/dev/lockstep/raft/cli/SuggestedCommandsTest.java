package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Every {@code lockstep} command in a message is complete on a host with several groups and shard
 * sets. A message writes the values that it does not know in capitals, and keeps the command in one
 * expression. To only point at a command, it names its help: {@code 'lockstep storage help cut'}.
 */
class SuggestedCommandsTest {
    private static final Path ROOT = Path.of("..");
    private static final int MAX_SOURCE_CHARS = 1000;
    private static final Set<String> SUBCOMMANDS =
            Main.parse("help").commandSpec().subcommands().keySet();

    private static final Pattern COMMENT = Pattern.compile("(?m)^ *(/\\*|\\*|//).*");
    private static final Pattern LITERAL_BREAK = Pattern.compile("\"\\s*\\+\\s*\"");
    private static final Pattern VALUE =
            Pattern.compile("\"\\s*\\+[^\";]+\\+\\s*\"|%(\\d\\$)?s|\\$\\{[^}]*}");

    /** Without quotes, only a subcommand tells a command from prose. */
    private static final Pattern COMMAND =
            Pattern.compile(
                    "(?:(?<=['`])lockstep(?:-storage)? |lockstep (?=(?:%s)\\b))[^'`\")<\\n]*"
                            .formatted(String.join("|", SUBCOMMANDS)));

    private static final Pattern ALERT = Pattern.compile("(lockstep [a-z].*?)(?: for | to |[,.])");

    /** Commands that need one of some options, but check that only when they run. */
    private static final Map<String, List<String>> NEEDS_ONE_OF =
            Map.of(
                    "lockstep reset", List.of("--group"),
                    "lockstep shards hosts", List.of("--set"),
                    "lockstep storage cut", List.of("--at-damage", "--after"),
                    "lockstep storage move-snapshots", List.of("--to", "--back"),
                    "lockstep storage restore", List.of("--voters", "--keep-voters"));

    @Test
    @Tag("slow")
    void messagesSuggestCompleteCommands() throws IOException {
        Map<String, Set<String>> filesByCommand = new TreeMap<>();
        for (Path file : mainSources()) {
            for (String command : commandsIn(Files.readString(file))) {
                filesByCommand
                        .computeIfAbsent(command, _ -> new TreeSet<>())
                        .add(file.getFileName().toString());
            }
        }
        List<String> problems = new ArrayList<>();
        filesByCommand.forEach(
                (command, files) -> {
                    String problem = problemOf(command);
                    if (problem != null) {
                        problems.add("'" + command + "' in " + files + ": " + problem);
                    }
                });

        assertThat(filesByCommand).hasSizeGreaterThan(30);
        assertThat(problems).isEmpty();
    }

    @Test
    void alertsSuggestCompleteCommands() throws IOException {
        String alerts =
                Files.readString(ROOT.resolve("deploy/prometheus/alerts.yml"))
                        .replace(" for the node,", " NODE,");

        assertThat(ALERT.matcher(alerts).results().map(found -> found.group(1)).distinct())
                .isNotEmpty()
                .allSatisfy(command -> assertThat(problemOf(command)).as(command).isNull());
    }

    @ParameterizedTest
    @CsvSource({
        "lockstep members replace n3, --all-groups",
        "lockstep members replace --all-groups, NODE",
        "lockstep members swap n3, swap",
        "lockstep reset n3, --group",
        "lockstep status --everything, --everything",
        "lockstep storage help shrink, shrink",
        "lockstep-storage rescue DIRECTORY, --into"
    })
    void incompleteCommandIsDetected(String command, String problem) {
        assertThat(problemOf(command)).contains(problem);
    }

    @Test
    void commandsAreFoundAcrossLiteralsAndValues() {
        String source =
                """
                // 'lockstep comment'
                fail("use the lockstep command: 'lockstep "
                        + "reset " + self.node() + " --group %s', or lockstep status");
                """;

        assertThat(commandsIn(source))
                .containsExactly("lockstep reset VALUE --group VALUE", "lockstep status");
    }

    private static List<String> commandsIn(String source) {
        if (Stream.of("lockstep ", "lockstep\"", "lockstep-storage").noneMatch(source::contains)) {
            return List.of(); // saves time
        }
        String text = COMMENT.matcher(source).replaceAll("");
        text = LITERAL_BREAK.matcher(text).replaceAll("");
        // A value is only replaced in a command: elsewhere the pattern could span a literal.
        List<String> commands = new ArrayList<>();
        for (var start = COMMAND.matcher(text); start.find(); ) {
            int end = Math.min(start.start() + MAX_SOURCE_CHARS, text.length());
            String rest = VALUE.matcher(text.substring(start.start(), end)).replaceAll("VALUE");
            commands.add(rest.split("['`\")<\\n]", 2)[0].strip());
        }
        return commands;
    }

    /** Returns why a command would be refused as a usage error, or null. */
    private static @Nullable String problemOf(String command) {
        String words = command.replaceFirst("^lockstep[ -]", "").replace(",...", "");
        ParseResult parsed;
        try {
            parsed = Main.parse(words.split(" ", -1));
        } catch (ParameterException e) {
            return e.getMessage();
        }
        while (parsed.hasSubcommand()) {
            parsed = parsed.subcommand();
        }
        if (!parsed.unmatched().isEmpty()) {
            return "unknown: " + parsed.unmatched();
        } else if (parsed.isUsageHelpRequested()) {
            return null;
        }
        List<String> needed =
                parsed.commandSpec().findOption("--all-groups") != null
                        ? List.of("--group", "--all-groups")
                        : NEEDS_ONE_OF.get(parsed.commandSpec().qualifiedName());
        return needed == null || needed.stream().anyMatch(parsed::hasMatchedOption)
                ? null
                : "needs one of " + needed;
    }

    /** Returns the Java and dashboard sources of the library, its extensions and the examples. */
    private static List<Path> mainSources() throws IOException {
        List<Path> sources = new ArrayList<>();
        for (String parent : List.of(".", "extensions", "examples")) {
            try (Stream<Path> modules = Files.list(ROOT.resolve(parent))) {
                for (Path main : modules.map(module -> module.resolve("src/main")).toList()) {
                    if (Files.isDirectory(main)) {
                        try (Stream<Path> files = Files.walk(main)) {
                            files.filter(file -> file.toString().matches(".*\\.(java|js|html)"))
                                    .forEach(sources::add);
                        }
                    }
                }
            }
        }
        return sources;
    }
}
