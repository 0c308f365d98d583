package dev.lockstep.examples.kv.command;

import static dev.lockstep.examples.kv.command.CommandSpec.READ;
import static dev.lockstep.examples.kv.command.CommandSpec.WRITE;
import static dev.lockstep.examples.kv.command.CommandSpec.runs;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.ExpiryWrite.ExpireIf;
import dev.lockstep.examples.kv.store.KeyRead;
import dev.lockstep.examples.kv.store.Read;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.Write;
import java.util.List;

/** Commands on deadlines and the clock that they refer to. */
final class ExpiryCommands {
    private static final long SECOND = 1000;

    private ExpiryCommands() {}

    static List<CommandSpec> all() {
        return List.of(
                CommandSpec.ofKey("ttl", 2, READ, runs(w -> new Read.TimeToLive(w.key(1), SECOND))),
                CommandSpec.ofKey("pttl", 2, READ, runs(w -> new Read.TimeToLive(w.key(1), 1))),
                CommandSpec.ofKey(
                        "expiretime", 2, READ, runs(w -> new KeyRead.ExpireTime(w.key(1), true))),
                CommandSpec.ofKey(
                        "pexpiretime", 2, READ, runs(w -> new KeyRead.ExpireTime(w.key(1), false))),
                CommandSpec.ofKey("expire", -3, WRITE, expire(ExpiryFormat.EX)),
                CommandSpec.ofKey("pexpire", -3, WRITE, expire(ExpiryFormat.PX)),
                CommandSpec.ofKey("expireat", -3, WRITE, expire(ExpiryFormat.EXAT)),
                CommandSpec.ofKey("pexpireat", -3, WRITE, expire(ExpiryFormat.PXAT)),
                CommandSpec.ofKey("persist", 2, WRITE, runs(w -> new Write.Persist(w.key(1)))),
                CommandSpec.of(
                        "time", 1, "fast", (w, session) -> new Step.Immediate(time(session))));
    }

    private static CommandSpec.Parser expire(ExpiryFormat format) {
        return (args, session) -> {
            int conditions = conditions(args);
            long millis = format.millis(args, 2, session);
            return new Step.Run(
                    conditions == 0 && !format.isAbsolute()
                            ? new Write.Expire(args.key(1), millis)
                            : new ExpireIf(args.key(1), millis, format.isAbsolute(), conditions));
        };
    }

    private static int conditions(Arguments args) {
        int conditions = 0;
        for (int i = 3; i < args.size(); i++) {
            conditions |=
                    switch (args.lower(i)) {
                        case "nx" -> ExpireIf.NX;
                        case "xx" -> ExpireIf.XX;
                        case "gt" -> ExpireIf.GT;
                        case "lt" -> ExpireIf.LT;
                        default ->
                                throw new CommandException(
                                        "ERR Unsupported option " + args.text(i));
                    };
        }
        if ((conditions & ExpireIf.NX) != 0 && conditions != ExpireIf.NX) {
            throw new CommandException(
                    "ERR NX and XX, GT or LT options at the same time are not compatible");
        }
        if ((conditions & ExpireIf.GT) != 0 && (conditions & ExpireIf.LT) != 0) {
            throw new CommandException("ERR GT and LT options at the same time are not compatible");
        }
        return conditions;
    }

    /** Reports log time, so that a client can compute absolute deadlines from it. */
    private static Reply time(ClientSession session) {
        long millis = session.serverContext().group().logTimeMillis();
        return new Reply.Array(
                List.of(
                        Reply.bulk(Long.toString(millis / SECOND)),
                        Reply.bulk(Long.toString(millis % SECOND * 1000))));
    }
}
