package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.ExpiryWrite;
import dev.lockstep.examples.kv.store.KeyRead;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Read;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.SetReplyMode;
import dev.lockstep.examples.kv.store.Write;
import dev.lockstep.examples.kv.value.Condition;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Parses the options of SET and GETEX. As in Redis, an option may be repeated, and syntax errors
 * are reported before an invalid time.
 */
final class SetOptions {
    private Condition when = Condition.ALWAYS;
    private SetReplyMode answer = SetReplyMode.OK;
    private @Nullable ExpiryFormat format;
    private int timeAt;
    private boolean keepTtl;
    private boolean persist;

    private SetOptions(Arguments args, int first) {
        for (int i = first; i < args.size(); i++) {
            String option = args.lower(i);
            switch (option) {
                case "nx" -> setCondition(Condition.IF_ABSENT);
                case "xx" -> setCondition(Condition.IF_PRESENT);
                case "get" -> answer = SetReplyMode.OLD_VALUE;
                case "keepttl" -> keepTtl = true;
                case "persist" -> persist = true;
                case "ex", "px", "exat", "pxat" -> {
                    ExpiryFormat wanted = ExpiryFormat.valueOf(option.toUpperCase(Locale.ROOT));
                    timeAt = ++i;
                    require(timeAt < args.size() && (format == null || format == wanted));
                    format = wanted;
                }
                default -> throw CommandException.syntax();
            }
        }
        require(format == null || !(keepTtl || persist));
    }

    static Operation parseSet(Arguments args, ClientSession session) {
        return new SetOptions(args, 3).toSet(args, session);
    }

    static Operation parseGetEx(Arguments args, ClientSession session) {
        return new SetOptions(args, 2).toGetEx(args, session);
    }

    private Operation toSet(Arguments args, ClientSession session) {
        require(!persist);
        if (format == null) {
            long lifetime = keepTtl ? Write.Set.KEEP_TTL : Write.Set.FOREVER;
            return new Write.Set(args.key(1), args.bytes(2), when, lifetime, answer);
        }
        long millis = format.positiveMillis(args, timeAt, session);
        return format.isAbsolute()
                ? new ExpiryWrite.SetUntil(args.key(1), args.bytes(2), when, millis, answer)
                : new Write.Set(args.key(1), args.bytes(2), when, millis, answer);
    }

    private Operation toGetEx(Arguments args, ClientSession session) {
        require(when == Condition.ALWAYS && answer == SetReplyMode.OK && !keepTtl);
        if (format == null) {
            return persist
                    ? new ExpiryWrite.GetAndPersist(args.key(1))
                    : new Read.Find(args.key(1));
        }
        try {
            long millis = format.positiveMillis(args, timeAt, session);
            return new ExpiryWrite.GetAndExpire(args.key(1), millis, format.isAbsolute());
        } catch (CommandException invalid) {
            return new KeyRead.ByPresence(args.key(1), Reply.failure(invalid.error()), Reply.nil());
        }
    }

    private void setCondition(Condition wanted) {
        require(when == Condition.ALWAYS || when == wanted);
        when = wanted;
    }

    private static void require(boolean holds) {
        if (!holds) {
            throw CommandException.syntax();
        }
    }
}
