package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.Condition;
import dev.lockstep.examples.kv.store.Integers;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Read;
import dev.lockstep.examples.kv.store.SetReplyMode;
import dev.lockstep.examples.kv.store.Write;
import dev.lockstep.raft.model.Payload;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;

/** Commands that read or write the replicated keyspace. */
final class KeyCommands {
    private static final String READ = "readonly";
    private static final String WRITE = "write";
    private static final long SECOND = 1000;
    private static final long DEFAULT_SCAN_COUNT = 10;
    private static final int MAX_PATTERN_BYTES = 1024;

    private KeyCommands() {}

    static List<CommandSpec> all() {
        List<CommandSpec> all = new ArrayList<>(reads());
        all.addAll(writes());
        return all;
    }

    private static List<CommandSpec> reads() {
        return List.of(
                CommandSpec.ofKey("get", 2, READ, runs(w -> new Read.Find(w.key(1)))),
                CommandSpec.ofKeys("mget", -2, READ, 1, runs(w -> new Read.FindAll(w.keys(1)))),
                CommandSpec.ofKeys(
                        "exists", -2, READ, 1, runs(w -> new Read.CountPresent(w.keys(1)))),
                CommandSpec.ofKey("strlen", 2, READ, runs(w -> new Read.Length(w.key(1)))),
                CommandSpec.ofKey("type", 2, READ, runs(w -> new Read.TypeOf(w.key(1)))),
                CommandSpec.ofKey("ttl", 2, READ, runs(w -> new Read.TimeToLive(w.key(1), SECOND))),
                CommandSpec.ofKey("pttl", 2, READ, runs(w -> new Read.TimeToLive(w.key(1), 1))),
                CommandSpec.of("keys", 2, READ, runs(w -> new Read.KeysMatching(pattern(w, 1)))),
                CommandSpec.of("scan", -2, READ, runs(KeyCommands::scan)),
                CommandSpec.of("dbsize", 1, READ, runs(w -> new Read.CountAll())));
    }

    private static List<CommandSpec> writes() {
        return List.of(
                CommandSpec.ofKey("set", -3, WRITE, runs(SetOptions::parse)),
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
                CommandSpec.ofKeys("mset", -3, WRITE, 2, runs(KeyCommands::setAll)),
                CommandSpec.ofKeys("del", -2, WRITE, 1, runs(w -> new Write.Delete(w.keys(1)))),
                CommandSpec.ofKey("incr", 2, WRITE, runs(w -> new Write.Add(w.key(1), 1))),
                CommandSpec.ofKey("decr", 2, WRITE, runs(w -> new Write.Add(w.key(1), -1))),
                CommandSpec.ofKey(
                        "incrby", 3, WRITE, runs(w -> new Write.Add(w.key(1), w.integer(2)))),
                CommandSpec.ofKey(
                        "append", 3, WRITE, runs(w -> new Write.Append(w.key(1), w.bytes(2)))),
                CommandSpec.ofKey("expire", -3, WRITE, runs(w -> expire(w, SECOND))),
                CommandSpec.ofKey("pexpire", -3, WRITE, runs(w -> expire(w, 1))),
                CommandSpec.ofKey("persist", 2, WRITE, runs(w -> new Write.Persist(w.key(1)))),
                CommandSpec.ofKey(
                        "cas",
                        4,
                        WRITE,
                        runs(w -> new Write.CompareAndSet(w.key(1), w.bytes(2), w.bytes(3)))));
    }

    private static CommandSpec.Parser runs(Function<Arguments, Operation> operation) {
        return (args, session) -> new Step.Run(operation.apply(args));
    }

    private static Operation set(Arguments args, Condition when, SetReplyMode answer) {
        return new Write.Set(args.key(1), args.bytes(2), when, Write.Set.FOREVER, answer);
    }

    private static Operation setAll(Arguments args) {
        if (args.size() % 2 == 0) {
            throw CommandException.wrongArity("mset");
        }
        List<Write.Pair> pairs = new ArrayList<>();
        for (int i = 1; i < args.size(); i += 2) {
            pairs.add(new Write.Pair(args.key(i), args.bytes(i + 1)));
        }
        return new Write.SetAll(pairs);
    }

    private static Operation expire(Arguments args, long unitMillis) {
        long lifetimeMillis = millis(args, args.integer(2), unitMillis);
        if (args.size() > 3) {
            throw new CommandException("ERR Unsupported option " + args.text(3));
        }
        return new Write.Expire(args.key(1), lifetimeMillis);
    }

    /**
     * Converts a time to live to milliseconds. Redis rejects values that overflow when added to its
     * clock. Here the leader's clock is added later, so all values above about 146 million years
     * are rejected.
     */
    static long millis(Arguments args, long value, long unitMillis) {
        if (value > Long.MAX_VALUE / 2 / unitMillis || value < Long.MIN_VALUE / unitMillis) {
            throw new CommandException(
                    "ERR invalid expire time in '" + args.lower(0) + "' command");
        }
        return value * unitMillis;
    }

    private static Operation scan(Arguments args) {
        long cursor = cursor(args.bytes(1));
        long count = DEFAULT_SCAN_COUNT;
        Payload pattern = Payload.of("*");
        for (int i = 2; i < args.size(); i += 2) {
            if (i + 1 == args.size()) {
                throw CommandException.syntax();
            }
            if (args.is(i, "count")) {
                count = args.integer(i + 1);
                if (count < 1) {
                    throw CommandException.syntax();
                }
            } else if (args.is(i, "match")) {
                pattern = pattern(args, i + 1);
            } else {
                throw CommandException.syntax();
            }
        }
        return new Read.Scan(cursor, count, pattern);
    }

    /**
     * Limits the pattern's length: it is matched against every key, and on every replica if the
     * read goes through the log.
     */
    private static Payload pattern(Arguments args, int at) {
        if (args.bytes(at).size() > MAX_PATTERN_BYTES) {
            throw new CommandException(
                    "ERR pattern exceeds maximum allowed size (" + MAX_PATTERN_BYTES + " bytes)");
        }
        return args.bytes(at);
    }

    private static long cursor(Payload text) {
        OptionalLong cursor = Integers.parse(text);
        if (cursor.isEmpty()) {
            throw new CommandException("ERR invalid cursor");
        }
        // Redis reads a negative cursor as a huge unsigned one, past the last key.
        return cursor.getAsLong() < 0 ? Long.MAX_VALUE : cursor.getAsLong();
    }
}
