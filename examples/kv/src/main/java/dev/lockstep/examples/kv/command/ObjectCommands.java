package dev.lockstep.examples.kv.command;

import static dev.lockstep.examples.kv.command.CommandSpec.READ;
import static dev.lockstep.examples.kv.command.CommandSpec.WRITE;
import static dev.lockstep.examples.kv.command.CommandSpec.runs;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.KeyRead;
import dev.lockstep.examples.kv.store.KeyWrite;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.value.Integers;
import java.util.List;
import java.util.OptionalLong;

/** Commands on the representation of a value: OBJECT, DUMP and RESTORE. */
final class ObjectCommands {
    private static final int MAX_FREQUENCY = 255;
    private static final Reply NO_FREQUENCY =
            Reply.failure(
                    "ERR An LFU maxmemory policy is not selected, access frequency not tracked."
                            + " Please note that when switching between policies at runtime LRU and"
                            + " LFU data will take some time to adjust.");
    private static final Reply NO_IDLE_TIME =
            Reply.failure("ERR idle time not tracked, because reads are not replicated");
    private static final List<String> HELP =
            List.of(
                    "OBJECT <subcommand> <key>. Subcommands are:",
                    "ENCODING: int, embstr or raw, depending on the value.",
                    "REFCOUNT: 1 if the key exists.",
                    "FREQ, IDLETIME: an error, because accesses are not tracked.");

    private ObjectCommands() {}

    static List<CommandSpec> all() {
        return List.of(
                new CommandSpec(
                        "object|encoding",
                        3,
                        List.of(READ),
                        2,
                        2,
                        1,
                        runs(w -> new KeyRead.Encoding(w.key(2)))),
                new CommandSpec(
                        "object|refcount", 3, List.of(READ), 2, 2, 1, ifPresent(Reply.of(1))),
                new CommandSpec("object|freq", 3, List.of(READ), 2, 2, 1, ifPresent(NO_FREQUENCY)),
                new CommandSpec(
                        "object|idletime", 3, List.of(READ), 2, 2, 1, ifPresent(NO_IDLE_TIME)),
                CommandSpec.of("object|help", 2, CommandSpec.STALE, (w, session) -> help()),
                CommandSpec.ofKey("dump", 2, READ, runs(w -> new KeyRead.Dump(w.key(1)))),
                CommandSpec.ofKey("restore", -4, WRITE, runs(ObjectCommands::restore)));
    }

    private static CommandSpec.Parser ifPresent(Reply reply) {
        return runs(args -> new KeyRead.ByPresence(args.key(2), reply, Reply.nil()));
    }

    private static Step help() {
        return new Step.Immediate(new Reply.Array(HELP.stream().map(Reply.Status::new).toList()));
    }

    private static Operation restore(Arguments args) {
        boolean replace = false;
        boolean absolute = false;
        String hint = null;
        for (int i = 4; i < args.size(); i++) {
            String option = args.lower(i);
            switch (option) {
                case "replace" -> replace = true;
                case "absttl" -> absolute = true;
                case "idletime", "freq" -> {
                    if (hint != null && !hint.equals(option)) {
                        throw CommandException.syntax();
                    }
                    hint = option;
                    checkEvictionHint(option, args.optionInteger(++i));
                }
                default -> throw CommandException.syntax();
            }
        }
        OptionalLong millis = Integers.parse(args.bytes(2));
        if (millis.isPresent() && millis.getAsLong() >= 0) {
            return new KeyWrite.Restore(
                    args.key(1), args.bytes(3), millis.getAsLong(), absolute, replace);
        }
        Reply invalid =
                Reply.failure(
                        millis.isEmpty()
                                ? Integers.NOT_AN_INTEGER
                                : "ERR Invalid TTL value, must be >= 0");
        return new KeyRead.ByPresence(
                args.key(1),
                replace ? invalid : Reply.failure(KeyWrite.Restore.KEY_EXISTS),
                invalid);
    }

    /** Validates a hint that has no further effect, because keys are never evicted. */
    private static void checkEvictionHint(String option, long value) {
        if (option.equals("freq") && (value < 0 || value > MAX_FREQUENCY)) {
            throw new CommandException("ERR Invalid FREQ value, must be >= 0 and <= 255");
        }
        if (value < 0) {
            throw new CommandException("ERR Invalid IDLETIME value, must be >= 0");
        }
    }
}
