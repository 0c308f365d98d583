package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.Condition;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.SetReplyMode;
import dev.lockstep.examples.kv.store.Write;

/** Parses the options of SET: {@code [EX seconds | PX millis | KEEPTTL] [NX | XX] [GET]}. */
final class SetOptions {
    private static final long SECOND = 1000;

    private final Arguments args;
    private Condition when = Condition.ALWAYS;
    private SetReplyMode answer = SetReplyMode.OK;
    private int lifetimeAt;
    private long unitMillis;
    private boolean keeps;

    private SetOptions(Arguments args) {
        this.args = args;
    }

    static Operation parse(Arguments args) {
        SetOptions options = new SetOptions(args);
        for (int i = 3; i < args.size(); i++) {
            i += options.take(i);
        }
        return new Write.Set(
                args.key(1), args.bytes(2), options.when, options.lifetimeMillis(), options.answer);
    }

    /** Parses the option at {@code i} and returns the number of values that follow it. */
    private int take(int i) {
        boolean hasValue = i + 1 < args.size();
        boolean hasLifetime = keeps || lifetimeAt > 0;
        switch (args.lower(i)) {
            case "nx" -> when = only(Condition.IF_ABSENT);
            case "xx" -> when = only(Condition.IF_PRESENT);
            case "get" -> answer = SetReplyMode.OLD_VALUE;
            case "keepttl" -> {
                require(lifetimeAt == 0);
                keeps = true;
            }
            case "ex", "px" -> {
                require(hasValue && !hasLifetime);
                unitMillis = args.is(i, "ex") ? SECOND : 1;
                lifetimeAt = i + 1;
                return 1;
            }
            default -> throw CommandException.syntax();
        }
        return 0;
    }

    private Condition only(Condition wanted) {
        require(when == Condition.ALWAYS || when == wanted);
        return wanted;
    }

    private static void require(boolean holds) {
        if (!holds) {
            throw CommandException.syntax();
        }
    }

    /** Called last, because Redis reports syntax errors before an invalid number. */
    private long lifetimeMillis() {
        if (lifetimeAt == 0) {
            return keeps ? Write.Set.KEEP_TTL : Write.Set.FOREVER;
        }
        long millis = KeyCommands.millis(args, args.integer(lifetimeAt), unitMillis);
        if (millis <= 0) {
            throw new CommandException("ERR invalid expire time in 'set' command");
        }
        return millis;
    }
}
