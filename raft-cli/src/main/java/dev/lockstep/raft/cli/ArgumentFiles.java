package dev.lockstep.raft.cli;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.ParseResult;

/**
 * Keeps the parser from reading {@code @k} as a file of arguments where it is a key or a name,
 * which applications choose freely. In any other place, such a word still names a file.
 */
final class ArgumentFiles {
    private static final Set<String> TEXT_LABELS =
            Set.of("KEY", "MAP", "NAME", "NEXT", "OWNER", "PREFIX");

    private static final Set<String> TEXT_COMMANDS =
            Set.of("atomic-longs", "latches", "leases", "locks", "map");

    private ArgumentFiles() {}

    /** Returns the words with a second {@code @} before each key or name that starts with one. */
    static String[] escapeText(String[] words, Supplier<CommandLine> newParser) {
        if (Arrays.stream(words).noneMatch(ArgumentFiles::startsWithAt)) {
            return words;
        }
        CommandLine parser = newParser.get();
        makeLenient(parser);
        ParseResult command = parser.parseArgs(words).subcommand();
        if (command == null || !TEXT_COMMANDS.contains(command.commandSpec().name())) {
            return words;
        }
        Set<String> texts = new HashSet<>();
        for (ParseResult level = command; level != null; level = level.subcommand()) {
            // In "map get @flags M K", the file has displaced the key.
            boolean areDisplaced =
                    !level.unmatched().stream().allMatch(ArgumentFiles::startsWithAt);
            for (ArgSpec argument : level.matchedArgs()) {
                if (TEXT_LABELS.contains(argument.paramLabel())
                        && !(areDisplaced && argument.isPositional())) {
                    texts.addAll(argument.originalStringValues());
                }
            }
        }
        return Arrays.stream(words)
                .map(word -> startsWithAt(word) && texts.contains(word) ? "@" + word : word)
                .toArray(String[]::new);
    }

    private static boolean startsWithAt(String word) {
        return word.startsWith("@");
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
