package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;

/** The ways to state when a key expires, named after the options of SET. */
enum ExpiryFormat {
    EX(1000, false),
    PX(1, false),
    EXAT(1000, true),
    PXAT(1, true);

    private final long unitMillis;
    private final boolean absolute;

    ExpiryFormat(long unitMillis, boolean absolute) {
        this.unitMillis = unitMillis;
        this.absolute = absolute;
    }

    boolean isAbsolute() {
        return absolute;
    }

    /** Converts an argument to milliseconds, and refuses it if the deadline would overflow. */
    long millis(Arguments args, int at, ClientSession session) {
        long value = args.integer(at);
        long base = absolute ? 0 : Math.max(0, session.serverContext().group().logTimeMillis());
        if (value > (Long.MAX_VALUE - base) / unitMillis || value < Long.MIN_VALUE / unitMillis) {
            throw invalid(args);
        }
        return value * unitMillis;
    }

    long positiveMillis(Arguments args, int at, ClientSession session) {
        long millis = millis(args, at, session);
        if (millis <= 0) {
            throw invalid(args);
        }
        return millis;
    }

    private static CommandException invalid(Arguments args) {
        return new CommandException("ERR invalid expire time in '" + args.lower(0) + "' command");
    }
}
