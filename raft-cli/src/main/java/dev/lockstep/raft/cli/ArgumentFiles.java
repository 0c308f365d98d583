package dev.lockstep.raft.cli;

import java.io.File;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Keeps the parser from reading {@code @k} as a file of arguments where it is a key or a name,
 * which applications choose freely. In such a place, the word names a file only if the command is
 * valid with the file's contents, and those are more than a replacement for the key.
 */
final class ArgumentFiles {
    private static final Set<String> TEXT_COMMANDS =
            Set.of("atomic-longs", "latches", "leases", "locks", "map");
    private static final Set<String> TEXT_LABELS =
            Set.of("KEY", "MAP", "NAME", "NEXT", "OWNER", "PREFIX");

    /** The word after one of these is always text. */
    private static final Set<String> BEFORE_TEXT = Set.of("--", "--after", "--owner", "--prefix");

    private final List<String> words;
    private final Supplier<CommandLine> newParser;

    private ArgumentFiles(List<String> words, Supplier<CommandLine> newParser) {
        this.words = words;
        this.newParser = newParser;
    }

    /** Returns the words with a second {@code @} before each key or name that starts with one. */
    static String[] escapeText(String[] words, Supplier<CommandLine> newParser) {
        if (Arrays.stream(words).noneMatch(word -> word.startsWith("@"))) {
            return words;
        }
        ArgumentFiles line = new ArgumentFiles(List.of(words), newParser);
        return line.escaping(line.findText()).toArray(String[]::new);
    }

    private Set<String> findText() {
        Set<String> likely = new HashSet<>();
        List<String> possible = new ArrayList<>();
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            if (word.startsWith("@") && !isPipe(word)) {
                boolean isText = i > 0 && BEFORE_TEXT.contains(words.get(i - 1));
                (isText || standsForOneValue(word) ? likely : possible).add(word);
            }
        }
        Set<String> text = inTextPlaces(likely);
        if (isValid(text)) {
            return text;
        }
        for (String word : possible) {
            Set<String> more = new HashSet<>(likely);
            more.add(word);
            if (inTextPlaces(more).contains(word) && isValid(inTextPlaces(more))) {
                return inTextPlaces(more);
            }
        }
        return text;
    }

    private List<String> escaping(Set<String> text) {
        return words.stream().map(word -> text.contains(word) ? "@" + word : word).toList();
    }

    /** Returns those of the words that are keys or names, if all of them are taken as text. */
    private Set<String> inTextPlaces(Set<String> text) {
        ParseResult line = parse(escaping(text));
        if (!line.hasSubcommand()
                || !TEXT_COMMANDS.contains(line.subcommand().commandSpec().name())) {
            return Set.of();
        }
        return last(line).matchedArgs().stream()
                .filter(argument -> TEXT_LABELS.contains(argument.paramLabel()))
                .flatMap(argument -> argument.originalStringValues().stream())
                .filter(text::contains)
                .collect(Collectors.toSet());
    }

    private boolean isValid(Set<String> text) {
        ParseResult command = last(parse(escaping(text)));
        return command.errors().isEmpty()
                && command.unmatched().isEmpty()
                && !deletesNothing(command);
    }

    /** Returns whether the parser would put a single word that is no option in its place. */
    private static boolean standsForOneValue(String word) {
        CommandLine parser = new CommandLine(CommandSpec.create());
        makeLenient(parser);
        List<String> expanded = parser.parseArgs(word).expandedArgs();
        return expanded.size() == 1 && !expanded.get(0).startsWith("-");
    }

    /** A trial must not read a pipe, which it would consume. */
    private static boolean isPipe(String word) {
        File file = new File(word.substring(Math.min(1, word.length())));
        return word.startsWith("@") && file.exists() && !file.isFile() && !file.isDirectory();
    }

    /** The parser takes a deletion's key as optional, because an option can replace it. */
    private static boolean deletesNothing(ParseResult command) {
        return command.commandSpec().name().equals("delete")
                && !command.hasMatchedOption("--prefix")
                && !command.hasMatchedOption("--ended")
                && command.matchedPositionals().size()
                        < command.commandSpec().positionalParameters().size();
    }

    private static ParseResult last(ParseResult line) {
        return line.hasSubcommand() ? last(line.subcommand()) : line;
    }

    private ParseResult parse(List<String> trial) {
        CommandLine parser = newParser.get();
        makeLenient(parser);
        return parser.parseArgs(
                trial.stream().filter(word -> !isPipe(word)).toArray(String[]::new));
    }

    private static void makeLenient(CommandLine parser) {
        parser.getCommandSpec().parser().unmatchedArgumentsAllowed(true).collectErrors(true);
        parser.getSubcommands().values().forEach(ArgumentFiles::makeLenient);
    }
}
