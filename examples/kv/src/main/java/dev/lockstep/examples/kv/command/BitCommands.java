package dev.lockstep.examples.kv.command;

import static dev.lockstep.examples.kv.command.CommandSpec.READ;
import static dev.lockstep.examples.kv.command.CommandSpec.WRITE;
import static dev.lockstep.examples.kv.command.CommandSpec.runs;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.KeyRead;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.StringRead;
import dev.lockstep.examples.kv.store.StringWrite;
import dev.lockstep.examples.kv.value.Integers;
import dev.lockstep.examples.kv.value.Ranges;
import dev.lockstep.raft.model.Payload;
import java.util.List;

/** Commands on the bits of a string. */
final class BitCommands {
    private static final long READABLE_BITS = 1L << 32;
    private static final long WRITABLE_BITS = (long) KvStore.MAX_VALUE_BYTES * Byte.SIZE;

    private BitCommands() {}

    static List<CommandSpec> all() {
        return List.of(
                CommandSpec.ofKey(
                        "getbit",
                        3,
                        READ,
                        runs(w -> new StringRead.GetBit(w.key(1), offset(w, READABLE_BITS)))),
                CommandSpec.ofKey("setbit", 4, WRITE, runs(BitCommands::setBit)),
                CommandSpec.ofKey("bitcount", -2, READ, runs(BitCommands::count)));
    }

    private static long offset(Arguments args, long limit) {
        return below(limit, args.bytes(2), "bit offset");
    }

    private static long below(long limit, Payload text, String name) {
        long value = Integers.parse(text).orElse(-1);
        if (value < 0 || value >= limit) {
            throw new CommandException("ERR " + name + " is not an integer or out of range");
        }
        return value;
    }

    private static Operation setBit(Arguments args) {
        int offset = (int) offset(args, WRITABLE_BITS);
        return new StringWrite.SetBit(args.key(1), offset, below(2, args.bytes(3), "bit") == 1);
    }

    private static Operation count(Arguments args) {
        try {
            return args.size() == 2
                    ? new StringRead.CountBits(args.key(1), 0, -1, false)
                    : countRange(args);
        } catch (CommandException invalid) {
            return new KeyRead.ByPresence(args.key(1), Reply.failure(invalid.error()), Reply.of(0));
        }
    }

    private static Operation countRange(Arguments args) {
        if (args.size() != 4 && args.size() != 5) {
            throw CommandException.syntax();
        }
        long start = args.integer(2);
        long end = args.integer(3);
        String unit = args.size() == 5 ? args.lower(4) : "byte";
        // Redis answers 0 for such a reversed range before it checks the unit.
        if (!unit.equals("bit") && !unit.equals("byte") && !Ranges.isReversedFromEnd(start, end)) {
            throw CommandException.syntax();
        }
        return new StringRead.CountBits(args.key(1), start, end, unit.equals("bit"));
    }
}
