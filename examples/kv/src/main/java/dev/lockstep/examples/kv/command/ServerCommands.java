package dev.lockstep.examples.kv.command;

import static dev.lockstep.examples.kv.command.CommandSpec.STALE;

import dev.lockstep.examples.kv.notification.EventClasses;
import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.protocol.MemorySize;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.examples.kv.store.MemoryLimit;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.Write;
import dev.lockstep.examples.kv.value.Glob;
import dev.lockstep.raft.model.Payload;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;

/** Commands that describe this node. Except for CONFIG SET, they work without a quorum. */
final class ServerCommands {
    private static final String ADMIN = "admin";

    /** Settings that clients query. redis-benchmark reads the first two at startup. */
    private static final Map<String, String> SETTINGS =
            new TreeMap<>(
                    Map.of(
                            "save", "",
                            "appendonly", "yes",
                            "appendfsync", "always",
                            "databases", "1",
                            "maxmemory-policy", "noeviction",
                            "proto-max-bulk-len", Integer.toString(KvStore.MAX_VALUE_BYTES),
                            "timeout", "0"));

    /** Limits the time spent on matching, which blocks other clients on the same event loop. */
    private static final int MAX_PATTERN_BYTES = 256;

    private ServerCommands() {}

    static List<CommandSpec> all() {
        return List.of(
                CommandSpec.of("info", -1, STALE, ServerCommands::info),
                CommandSpec.of("config|get", -3, ADMIN, ServerCommands::configGet),
                CommandSpec.of("config|set", -4, ADMIN, (args, session) -> configSet(args)));
    }

    /** Returns COMMAND and its subcommands. The descriptions include them, so they come later. */
    static List<CommandSpec> introspection(Supplier<CommandDescriptions> descriptions) {
        return List.of(
                answer("command", -1, args -> descriptions.get().all()),
                answer("command|count", 2, args -> descriptions.get().count()),
                answer("command|info", -2, args -> descriptions.get().info(args)),
                // redis-cli requests this at startup for its hints, and accepts an empty map.
                answer("command|docs", -2, args -> Reply.map(List.of())));
    }

    private static CommandSpec answer(String name, int arity, Function<Arguments, Reply> reply) {
        return CommandSpec.of(
                name, arity, STALE, (args, session) -> new Step.Immediate(reply.apply(args)));
    }

    private static Step info(Arguments args, ClientSession session) {
        List<String> sections = new ArrayList<>();
        for (int i = 1; i < args.size(); i++) {
            sections.add(args.lower(i));
        }
        String text = InfoReport.text(session.serverContext(), sections);
        return new Step.Immediate(new Reply.Verbatim(Payload.of(text)));
    }

    private static Step configSet(Arguments args) {
        if (args.size() != 4) {
            throw new CommandException("ERR CONFIG SET accepts one parameter and its value");
        }
        return switch (args.lower(2)) {
            case EventClasses.SETTING -> selectEvents(args.text(3));
            case "maxmemory" -> setMaxMemory(args.text(3));
            default ->
                    Step.error(
                            "ERR Unknown option or number of arguments for CONFIG SET - '"
                                    + args.text(2)
                                    + "'");
        };
    }

    private static Step selectEvents(String value) {
        try {
            return new Step.Run(
                    new Write.SelectEvents(EventClasses.parse(value), false), reply -> reply, true);
        } catch (IllegalArgumentException e) {
            return Step.error(
                    "ERR CONFIG SET failed (possibly related to argument '"
                            + EventClasses.SETTING
                            + "') - "
                            + e.getMessage());
        }
    }

    private static Step setMaxMemory(String value) {
        OptionalLong bytes = MemorySize.parse(value);
        if (bytes.isEmpty()) {
            return Step.error(
                    "ERR CONFIG SET failed (possibly related to argument 'maxmemory')"
                            + " - argument must be a memory value");
        }
        return new Step.Run(new MemoryLimit.Change(true, bytes.getAsLong()), reply -> reply, true);
    }

    private static Step configGet(Arguments args, ClientSession session) {
        KvStore store = session.serverContext().store();
        Map<String, String> settings = new TreeMap<>(SETTINGS);
        settings.put(EventClasses.SETTING, store.eventClasses().toString());
        settings.put("maxmemory", Long.toString(store.memory().limit().bytes()));
        Map<String, String> found = new TreeMap<>();
        int patternBytes = 0;
        for (int i = 2; i < args.size(); i++) {
            patternBytes += args.bytes(i).size();
            if (patternBytes > MAX_PATTERN_BYTES) {
                throw new CommandException(
                        "ERR CONFIG GET patterns exceed maximum allowed size ("
                                + MAX_PATTERN_BYTES
                                + " bytes in total)");
            }
            Glob glob = new Glob(Payload.of(args.lower(i)));
            settings.forEach(
                    (name, value) -> {
                        if (glob.matches(Payload.of(name))) {
                            found.put(name, value);
                        }
                    });
        }
        List<Reply> pairs = new ArrayList<>();
        found.forEach(
                (name, value) -> {
                    pairs.add(Reply.bulk(name));
                    pairs.add(Reply.bulk(value));
                });
        return new Step.Immediate(Reply.map(pairs));
    }
}
