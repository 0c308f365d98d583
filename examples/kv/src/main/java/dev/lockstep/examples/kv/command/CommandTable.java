package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.Reply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Looks up commands by name, and refuses unknown ones with the same errors as Redis. */
public final class CommandTable {
    private static final int MAX_ECHOED_CHARS = 128;

    /**
     * These get their own error. After "unknown command" or NOSCRIPT, clients try another variant,
     * and Redisson does so without end.
     */
    private static final Set<String> SCRIPTING =
            Set.of(
                    "eval",
                    "eval_ro",
                    "evalsha",
                    "evalsha_ro",
                    "script",
                    "fcall",
                    "fcall_ro",
                    "function");

    private final Map<String, CommandSpec> specs = new HashMap<>();
    private final Set<String> containers = new HashSet<>();
    private final CommandDescriptions descriptions;

    /** Creates the table of all commands that the server supports. */
    public static CommandTable create() {
        List<CommandSpec> specs = new ArrayList<>(KeyCommands.all());
        specs.addAll(StringCommands.all());
        specs.addAll(BitCommands.all());
        specs.addAll(ExpiryCommands.all());
        specs.addAll(ObjectCommands.all());
        specs.addAll(ConnectionCommands.all());
        specs.addAll(Subscriber.commands());
        specs.addAll(ServerCommands.all());
        specs.addAll(RaftCommands.all());
        specs.addAll(WaitCommand.all());
        specs.addAll(ClientTransaction.commands());
        return new CommandTable(specs);
    }

    private CommandTable(List<CommandSpec> commands) {
        List<CommandSpec> all = new ArrayList<>(commands);
        all.addAll(ServerCommands.introspection(this::descriptions));
        for (CommandSpec spec : all) {
            specs.put(spec.name(), spec);
            int bar = spec.name().indexOf('|');
            if (bar > 0) {
                containers.add(spec.name().substring(0, bar));
            }
        }
        for (String container : containers) {
            specs.putIfAbsent(container + "|help", help(container));
        }
        descriptions = new CommandDescriptions(all());
    }

    private CommandDescriptions descriptions() {
        return descriptions;
    }

    /** Lists the subcommands, because the error for an unknown one refers to HELP. */
    private CommandSpec help(String container) {
        Reply names =
                new Reply.Array(
                        specs.keySet().stream()
                                .filter(name -> name.startsWith(container + "|"))
                                .sorted()
                                .map(name -> name.replace('|', ' ').toUpperCase(Locale.ROOT))
                                .map(Reply.Status::new)
                                .toList());
        return CommandSpec.of(
                container + "|help",
                2,
                CommandSpec.STALE,
                (args, session) -> new Step.Immediate(names));
    }

    /** Returns every command and subcommand, sorted by name. */
    Collection<CommandSpec> all() {
        return specs.values().stream().sorted(Comparator.comparing(CommandSpec::name)).toList();
    }

    public Step parse(Arguments args, ClientSession session) {
        try {
            session.authentication().check(args);
            CommandSpec spec = find(args);
            if (!spec.acceptsCount(args.size())) {
                throw CommandException.wrongArity(spec.name());
            }
            if (session.expectsOnlyMessages()) {
                session.subscriber().check(spec.name());
            }
            return session.transaction().accept(spec, args);
        } catch (CommandException refusal) {
            return session.transaction().reject(args.lower(0), refusal.error());
        }
    }

    private CommandSpec find(Arguments args) {
        String name = args.lower(0);
        boolean isContainer = containers.contains(name);
        if (isContainer && args.size() > 1) {
            CommandSpec sub = specs.get(name + "|" + args.lower(1));
            if (sub == null) {
                String tried = truncate(args.text(1), MAX_ECHOED_CHARS);
                throw new CommandException(
                        "ERR unknown subcommand '"
                                + tried
                                + "'. Try "
                                + name.toUpperCase(Locale.ROOT)
                                + " HELP.");
            }
            return sub;
        }
        CommandSpec spec = name.indexOf('|') >= 0 ? null : specs.get(name);
        if (spec == null) {
            if (SCRIPTING.contains(name)) {
                throw new CommandException(
                        "ERR scripting is not supported by this server; use a transaction or CAS");
            }
            throw isContainer ? CommandException.wrongArity(name) : unknown(args);
        }
        return spec;
    }

    /** Matches the Redis error exactly, including the trailing space. */
    private static CommandException unknown(Arguments args) {
        StringBuilder shown = new StringBuilder();
        for (int i = 1; i < args.size() && shown.length() < MAX_ECHOED_CHARS; i++) {
            String word = truncate(args.text(i), MAX_ECHOED_CHARS - shown.length());
            shown.append('\'').append(word).append("' ");
        }
        return new CommandException(
                "ERR unknown command '"
                        + truncate(args.text(0), MAX_ECHOED_CHARS)
                        + "', with args beginning with: "
                        + shown);
    }

    private static String truncate(String text, int length) {
        return text.substring(0, Math.min(length, text.length()));
    }
}
