package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.Operation;
import java.util.List;
import java.util.function.Function;

/**
 * Describes a Redis command.
 *
 * @param name the lower-case name; a subcommand includes its parent, as in {@code client|id}
 * @param arity the number of arguments including the name; if negative, the negated minimum
 * @param flags the main flags that COMMAND reports; {@link CommandDescriptions} adds the others
 * @param firstKey the position of the first key, or 0 if the command takes no keys
 * @param lastKey the position of the last key; negative positions count from the end
 * @param keyStep the distance between keys
 * @param parser converts the arguments to a step
 */
record CommandSpec(
        String name,
        int arity,
        List<String> flags,
        int firstKey,
        int lastKey,
        int keyStep,
        Parser parser) {
    static final String READ = "readonly";
    static final String WRITE = "write";
    static final String STALE = "stale";
    static final String NO_SCRIPT = "noscript";

    /** Parses arguments whose count has already been checked against the arity. */
    @FunctionalInterface
    interface Parser {
        /**
         * @throws CommandException if the arguments are invalid
         */
        Step parse(Arguments args, ClientSession session);
    }

    /** Describes a command without keys. */
    static CommandSpec of(String name, int arity, String flag, Parser parser) {
        return new CommandSpec(name, arity, List.of(flag), 0, 0, 0, parser);
    }

    /** Describes a command whose first argument is its only key. */
    static CommandSpec ofKey(String name, int arity, String flag, Parser parser) {
        return new CommandSpec(name, arity, List.of(flag), 1, 1, 1, parser);
    }

    /** Describes a command with a key at every {@code step}-th argument. */
    static CommandSpec ofKeys(String name, int arity, String flag, int step, Parser parser) {
        return new CommandSpec(name, arity, List.of(flag), 1, -1, step, parser);
    }

    /** Parses the arguments. Invalid ones give an error reply. */
    Step parse(Arguments args, ClientSession session) {
        try {
            return parser.parse(args, session);
        } catch (CommandException refusal) {
            return Step.error(refusal.error());
        }
    }

    boolean acceptsCount(int args) {
        return arity < 0 ? args >= -arity : args == arity;
    }

    /** Returns a parser for a command that runs one operation. */
    static Parser runs(Function<Arguments, Operation> operation) {
        return (args, session) -> new Step.Run(operation.apply(args));
    }
}
