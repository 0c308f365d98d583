package dev.lockstep.examples.kv.command;

import static dev.lockstep.examples.kv.command.CommandSpec.READ;
import static dev.lockstep.examples.kv.command.CommandSpec.WRITE;
import static dev.lockstep.examples.kv.command.CommandSpec.runs;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Read;
import dev.lockstep.examples.kv.store.SetReplyMode;
import dev.lockstep.examples.kv.store.StringRead;
import dev.lockstep.examples.kv.store.StringWrite;
import dev.lockstep.examples.kv.store.Write;
import dev.lockstep.examples.kv.value.Condition;
import java.util.ArrayList;
import java.util.List;

/** Commands on strings and counters. */
final class StringCommands {

    private StringCommands() {}

    static List<CommandSpec> all() {
        return List.of(
                CommandSpec.ofKey("get", 2, READ, runs(w -> new Read.Find(w.key(1)))),
                CommandSpec.ofKeys("mget", -2, READ, 1, runs(w -> new Read.FindAll(w.keys(1)))),
                CommandSpec.ofKey("strlen", 2, READ, runs(w -> new Read.Length(w.key(1)))),
                CommandSpec.ofKey("getrange", 4, READ, runs(StringCommands::getRange)),
                CommandSpec.ofKey("substr", 4, READ, runs(StringCommands::getRange)),
                new CommandSpec("lcs", -3, List.of(READ), 1, 2, 1, runs(StringCommands::lcs)),
                CommandSpec.ofKey(
                        "set",
                        -3,
                        WRITE,
                        (w, session) -> new Step.Run(SetOptions.parseSet(w, session))),
                CommandSpec.ofKey(
                        "getex",
                        -2,
                        WRITE,
                        (w, session) -> new Step.Run(SetOptions.parseGetEx(w, session))),
                CommandSpec.ofKey(
                        "setnx",
                        3,
                        WRITE,
                        runs(w -> set(w, Condition.IF_ABSENT, SetReplyMode.COUNT))),
                CommandSpec.ofKey(
                        "getset",
                        3,
                        WRITE,
                        runs(w -> set(w, Condition.ALWAYS, SetReplyMode.OLD_VALUE))),
                CommandSpec.ofKey("setex", 4, WRITE, setExpiring(ExpiryFormat.EX)),
                CommandSpec.ofKey("psetex", 4, WRITE, setExpiring(ExpiryFormat.PX)),
                CommandSpec.ofKey(
                        "getdel", 2, WRITE, runs(w -> new StringWrite.GetAndDelete(w.key(1)))),
                CommandSpec.ofKeys("mset", -3, WRITE, 2, runs(w -> new Write.SetAll(pairs(w)))),
                CommandSpec.ofKeys(
                        "msetnx",
                        -3,
                        WRITE,
                        2,
                        runs(w -> new StringWrite.SetAllIfAbsent(pairs(w)))),
                CommandSpec.ofKey(
                        "append", 3, WRITE, runs(w -> new Write.Append(w.key(1), w.bytes(2)))),
                CommandSpec.ofKey("setrange", 4, WRITE, runs(StringCommands::setRange)),
                CommandSpec.ofKey("incr", 2, WRITE, runs(w -> new Write.Add(w.key(1), 1))),
                CommandSpec.ofKey("decr", 2, WRITE, runs(w -> new Write.Add(w.key(1), -1))),
                CommandSpec.ofKey(
                        "incrby", 3, WRITE, runs(w -> new Write.Add(w.key(1), w.integer(2)))),
                CommandSpec.ofKey("decrby", 3, WRITE, runs(StringCommands::decrement)),
                CommandSpec.ofKey(
                        "incrbyfloat",
                        3,
                        WRITE,
                        runs(w -> new StringWrite.AddFloat(w.key(1), w.bytes(2)))),
                CommandSpec.ofKey(
                        "cas",
                        4,
                        WRITE,
                        runs(w -> new Write.CompareAndSet(w.key(1), w.bytes(2), w.bytes(3)))));
    }

    private static Operation set(Arguments args, Condition when, SetReplyMode answer) {
        return new Write.Set(args.key(1), args.bytes(2), when, Write.Set.FOREVER, answer);
    }

    private static CommandSpec.Parser setExpiring(ExpiryFormat format) {
        return (args, session) -> {
            long millis = format.positiveMillis(args, 2, session);
            return new Step.Run(
                    new Write.Set(
                            args.key(1), args.bytes(3), Condition.ALWAYS, millis, SetReplyMode.OK));
        };
    }

    private static List<Write.Pair> pairs(Arguments args) {
        if (args.size() % 2 == 0) {
            throw CommandException.wrongArity(args.lower(0));
        }
        List<Write.Pair> pairs = new ArrayList<>();
        for (int i = 1; i < args.size(); i += 2) {
            pairs.add(new Write.Pair(args.key(i), args.bytes(i + 1)));
        }
        return pairs;
    }

    private static Operation getRange(Arguments args) {
        return new StringRead.GetRange(args.key(1), args.integer(2), args.integer(3));
    }

    private static Operation setRange(Arguments args) {
        long offset = args.integer(2);
        if (offset < 0) {
            throw new CommandException("ERR offset is out of range");
        }
        return new StringWrite.SetRange(args.key(1), offset, args.bytes(3));
    }

    private static Operation decrement(Arguments args) {
        long amount = args.integer(2);
        if (amount == Long.MIN_VALUE) {
            throw new CommandException("ERR decrement would overflow");
        }
        return new Write.Add(args.key(1), -amount);
    }

    private static Operation lcs(Arguments args) {
        boolean lengthOnly = false;
        boolean indexes = false;
        boolean withLengths = false;
        long minLength = 0;
        for (int i = 3; i < args.size(); i++) {
            switch (args.lower(i)) {
                case "len" -> lengthOnly = true;
                case "idx" -> indexes = true;
                case "withmatchlen" -> withLengths = true;
                case "minmatchlen" -> minLength = args.optionInteger(++i);
                default -> throw CommandException.syntax();
            }
        }
        if (lengthOnly && indexes) {
            throw new CommandException(
                    "ERR If you want both the length and indexes, please just use IDX.");
        }
        return indexes
                ? new StringRead.LcsMatches(args.key(1), args.key(2), minLength, withLengths)
                : new StringRead.Lcs(args.key(1), args.key(2), lengthOnly);
    }
}
