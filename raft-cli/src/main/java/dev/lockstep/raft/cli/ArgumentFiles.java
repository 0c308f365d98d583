package dev.lockstep.raft.cli;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Keeps the parser from reading {@code @k} as a file of arguments where it is a key or a name,
 * which applications choose freely. Such a word still names a file in any other place, and also if
 * the file holds options and the command is complete without the word, as in {@code map list
 * M @flags}.
 */
final class ArgumentFiles {
    private static final Set<String> TEXT_COMMANDS =
            Set.of("atomic-longs", "latches", "leases", "locks", "map");
    private static final Set<String> TEXT_LABELS =
            Set.of("KEY", "MAP", "NAME", "NEXT", "OWNER", "PREFIX");

    /** The word after one of these is always text. */
    private static final Set<String> BEFORE_TEXT = Set.of("--", "--after", "--owner", "--prefix");

    private ArgumentFiles() {}

    /** Returns the words with a second {@code @} before each key or name that starts with one. */
    static String[] escapeText(String[] words, Supplier<CommandLine> newParser) {
        if (Arrays.stream(words).noneMatch(word -> word.startsWith("@"))) {
            return words;
        }
        ParseResult line = parse(withoutOptionFiles(words), newParser);
        if (!line.hasSubcommand()
                || !TEXT_COMMANDS.contains(line.subcommand().commandSpec().name())) {
            return words;
        }
        if (lacksParameter(line) || deletesNothing(last(line))) {
            line = parse(words, newParser);
        }
        if (lacksParameter(line)) {
            return words; // a file must supply it
        }
        List<String> texts =
                last(line).matchedArgs().stream()
                        .filter(argument -> TEXT_LABELS.contains(argument.paramLabel()))
                        .flatMap(argument -> argument.originalStringValues().stream())
                        .toList();
        return Arrays.stream(words)
                .map(word -> word.startsWith("@") && texts.contains(word) ? "@" + word : word)
                .toArray(String[]::new);
    }

    private static String[] withoutOptionFiles(String[] words) {
        List<String> rest = new ArrayList<>();
        for (int i = 0; i < words.length; i++) {
            if ((i > 0 && BEFORE_TEXT.contains(words[i - 1])) || !namesOptionFile(words[i])) {
                rest.add(words[i]);
            }
        }
        return rest.toArray(String[]::new);
    }

    private static boolean namesOptionFile(String word) {
        try {
            // Reading a pipe would consume it.
            if (!word.startsWith("@") || !Files.isRegularFile(Path.of(word.substring(1)))) {
                return false;
            }
            try (BufferedReader in = Files.newBufferedReader(Path.of(word.substring(1)))) {
                return in.lines()
                        .map(String::strip)
                        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                        .limit(1)
                        .anyMatch(line -> line.startsWith("-"));
            }
        } catch (IOException | UncheckedIOException | InvalidPathException unreadable) {
            return false;
        }
    }

    private static boolean lacksParameter(ParseResult line) {
        return last(line).errors().stream().anyMatch(MissingParameterException.class::isInstance);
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

    private static ParseResult parse(String[] words, Supplier<CommandLine> newParser) {
        CommandLine parser = newParser.get();
        makeLenient(parser);
        return parser.parseArgs(words);
    }

    private static void makeLenient(CommandLine parser) {
        parser.getCommandSpec()
                .parser()
                .expandAtFiles(false)
                .unmatchedArgumentsAllowed(true)
                .collectErrors(true);
        parser.getSubcommands().values().forEach(ArgumentFiles::makeLenient);
    }
}
