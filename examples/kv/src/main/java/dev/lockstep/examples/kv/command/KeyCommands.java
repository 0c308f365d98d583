package dev.lockstep.examples.kv.command;

import static dev.lockstep.examples.kv.command.CommandSpec.READ;
import static dev.lockstep.examples.kv.command.CommandSpec.WRITE;
import static dev.lockstep.examples.kv.command.CommandSpec.runs;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.KeyRead;
import dev.lockstep.examples.kv.store.KeyWrite;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Read;
import dev.lockstep.examples.kv.store.Write;
import dev.lockstep.raft.model.Payload;
import java.math.BigInteger;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;

/** Commands that find, move or remove keys, whatever their values. */
final class KeyCommands {
    private static final long DEFAULT_SCAN_COUNT = 10;

    /** COUNT is a hint. It is capped before it reaches the log, so all releases agree on a page. */
    private static final long MAX_SCAN_COUNT = 10_000;

    private static final int MAX_PATTERN_BYTES = 1024;
    private static final long PAST_LAST_KEY = Long.MAX_VALUE;
    private static final Pattern CURSOR = Pattern.compile("[+-]?\\d{1,64}");

    private KeyCommands() {}

    static List<CommandSpec> all() {
        return List.of(
                CommandSpec.ofKeys(
                        "exists", -2, READ, 1, runs(w -> new Read.CountPresent(w.keys(1)))),
                CommandSpec.ofKeys(
                        "touch", -2, READ, 1, runs(w -> new Read.CountPresent(w.keys(1)))),
                CommandSpec.ofKey("type", 2, READ, runs(w -> new Read.TypeOf(w.key(1)))),
                CommandSpec.of(
                        "keys",
                        2,
                        READ,
                        (w, session) -> endingBatch(new Read.KeysMatching(pattern(w, 1)))),
                CommandSpec.of("scan", -2, READ, (w, session) -> scan(w)),
                CommandSpec.of("dbsize", 1, READ, runs(w -> new Read.CountAll())),
                CommandSpec.of(
                        "randomkey",
                        1,
                        READ,
                        runs(w -> new KeyRead.RandomKey(ThreadLocalRandom.current().nextLong()))),
                CommandSpec.ofKeys("del", -2, WRITE, 1, runs(w -> new Write.Delete(w.keys(1)))),
                CommandSpec.ofKeys("unlink", -2, WRITE, 1, runs(w -> new Write.Delete(w.keys(1)))),
                new CommandSpec(
                        "rename",
                        3,
                        List.of(WRITE),
                        1,
                        2,
                        1,
                        runs(w -> new KeyWrite.Rename(w.key(1), w.key(2), true))),
                new CommandSpec(
                        "renamenx",
                        3,
                        List.of(WRITE),
                        1,
                        2,
                        1,
                        runs(w -> new KeyWrite.Rename(w.key(1), w.key(2), false))),
                new CommandSpec("copy", -3, List.of(WRITE), 1, 2, 1, runs(KeyCommands::copy)),
                CommandSpec.of("flushdb", -1, WRITE, runs(KeyCommands::flush)),
                CommandSpec.of("flushall", -1, WRITE, runs(KeyCommands::flush)));
    }

    /** Lets other clients' commands run between the long reads of a pipeline. */
    private static Step endingBatch(Read read) {
        return new Step.Run(read, reply -> reply, true);
    }

    private static Operation copy(Arguments args) {
        boolean replace = false;
        for (int i = 3; i < args.size(); i++) {
            switch (args.lower(i)) {
                case "replace" -> replace = true;
                case "db" -> checkDatabase(args.optionInteger(++i));
                default -> throw CommandException.syntax();
            }
        }
        if (args.bytes(1).equals(args.bytes(2))) {
            throw new CommandException("ERR source and destination objects are the same");
        }
        return new KeyWrite.Copy(args.key(1), args.key(2), replace);
    }

    private static void checkDatabase(long index) {
        if (index != (int) index) {
            throw new CommandException(
                    "ERR value is out of range, value must between -2147483648 and 2147483647");
        }
        if (index != 0) {
            throw new CommandException("ERR DB index is out of range");
        }
    }

    private static Operation flush(Arguments args) {
        if (args.size() > 2 || (args.size() == 2 && !args.is(1, "sync") && !args.is(1, "async"))) {
            throw CommandException.syntax();
        }
        return new KeyWrite.Flush();
    }

    private static Step scan(Arguments args) {
        long cursor = cursor(args.bytes(1));
        long count = DEFAULT_SCAN_COUNT;
        Payload pattern = Payload.of("*");
        boolean strings = true;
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
            } else if (args.is(i, "type")) {
                strings = args.is(i + 1, "string");
            } else {
                throw CommandException.syntax();
            }
        }
        Read scan =
                new Read.Scan(
                        strings ? cursor : PAST_LAST_KEY, Math.min(count, MAX_SCAN_COUNT), pattern);
        return count > DEFAULT_SCAN_COUNT ? endingBatch(scan) : new Step.Run(scan);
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

    /** Parses an unsigned 64-bit number. As in Redis, empty means 0 and negatives wrap around. */
    private static long cursor(Payload bytes) {
        String text = bytes.size() == 0 ? "0" : bytes.asString();
        BigInteger cursor = CURSOR.matcher(text).matches() ? new BigInteger(text) : null;
        if (cursor == null || cursor.abs().bitLength() > Long.SIZE) {
            throw new CommandException("ERR invalid cursor");
        }
        return cursor.longValue() < 0 ? PAST_LAST_KEY : cursor.longValue();
    }
}
