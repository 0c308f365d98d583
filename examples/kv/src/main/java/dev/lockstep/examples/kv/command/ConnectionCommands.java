package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.protocol.RespVersion;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.value.Integers;
import dev.lockstep.raft.model.Payload;
import java.util.List;
import java.util.OptionalLong;

/** Commands that affect only the client's own connection. */
final class ConnectionCommands {
    private static final String FAST = "fast";

    private ConnectionCommands() {}

    static List<CommandSpec> all() {
        return List.of(
                CommandSpec.of("ping", -1, FAST, ConnectionCommands::ping),
                CommandSpec.of(
                        "auth", -2, FAST, (args, session) -> session.authentication().auth(args)),
                CommandSpec.of("reset", 1, FAST, (args, session) -> reset(session)),
                CommandSpec.of(
                        "echo", 2, FAST, (args, session) -> answer(new Reply.Bulk(args.bytes(1)))),
                CommandSpec.of("select", 2, FAST, (args, session) -> select(args)),
                CommandSpec.of("hello", -1, FAST, ConnectionCommands::hello),
                CommandSpec.of("quit", -1, FAST, (args, session) -> new Step.Close(Reply.ok())),
                CommandSpec.of(
                        "client|id",
                        2,
                        CommandSpec.NO_SCRIPT,
                        (args, session) -> answer(Reply.of(session.id()))),
                CommandSpec.of(
                        "client|getname",
                        2,
                        CommandSpec.NO_SCRIPT,
                        (args, session) -> getName(session)),
                CommandSpec.of(
                        "client|setname", 3, CommandSpec.NO_SCRIPT, ConnectionCommands::setName),
                CommandSpec.of(
                        "client|setinfo",
                        4,
                        CommandSpec.NO_SCRIPT,
                        (args, session) -> setInfo(args)));
    }

    private static Step answer(Reply reply) {
        return new Step.Immediate(reply);
    }

    private static Step reset(ClientSession session) {
        session.reset();
        return answer(new Reply.Status("RESET"));
    }

    private static Step ping(Arguments args, ClientSession session) {
        if (args.size() > 2) {
            throw CommandException.wrongArity("ping");
        }
        if (session.expectsOnlyMessages()) {
            Reply text = args.size() == 1 ? Reply.bulk("") : new Reply.Bulk(args.bytes(1));
            return answer(new Reply.Array(List.of(Reply.bulk("pong"), text)));
        }
        return answer(args.size() == 1 ? new Reply.Status("PONG") : new Reply.Bulk(args.bytes(1)));
    }

    private static Step select(Arguments args) {
        if (args.integer(1) != 0) {
            throw new CommandException("ERR DB index is out of range");
        }
        return Step.ok();
    }

    private static Step hello(Arguments args, ClientSession session) {
        RespVersion protocol = session.protocol();
        if (args.size() > 1) {
            OptionalLong version = Integers.parse(args.bytes(1));
            if (version.isEmpty()) {
                throw new CommandException(
                        "ERR Protocol version is not an integer or out of range");
            }
            protocol = RespVersion.of(version.getAsLong());
        }
        applyHelloOptions(args, session);
        session.useProtocol(protocol);
        return answer(
                Reply.map(
                        List.of(
                                Reply.bulk("server"),
                                Reply.bulk("redis"),
                                Reply.bulk("version"),
                                Reply.bulk(InfoReport.REDIS_VERSION),
                                Reply.bulk("proto"),
                                Reply.of(protocol.number()),
                                Reply.bulk("id"),
                                Reply.of(session.id()),
                                Reply.bulk("mode"),
                                Reply.bulk("standalone"),
                                Reply.bulk("role"),
                                Reply.bulk("master"),
                                Reply.bulk("modules"),
                                new Reply.Array(List.of()))));
    }

    private static void applyHelloOptions(Arguments args, ClientSession session) {
        Payload name = session.name();
        int at = 2;
        while (at < args.size()) {
            if (args.is(at, "auth") && at + 2 < args.size()) {
                session.authentication().logIn(args.text(at + 1), args.bytes(at + 2));
                at += 3;
            } else if (args.is(at, "setname") && at + 1 < args.size()) {
                name = args.bytes(at + 1);
                at += 2;
            } else {
                throw new CommandException(
                        "ERR Syntax error in HELLO option '" + args.text(at) + "'");
            }
        }
        if (!session.authentication().isComplete()) {
            throw new CommandException(
                    "NOAUTH Authentication required. Use AUTH, or HELLO <version> AUTH <user> <pass>.");
        }
        session.rename(name);
    }

    private static Step getName(ClientSession session) {
        return answer(session.name().size() == 0 ? Reply.nil() : new Reply.Bulk(session.name()));
    }

    private static Step setName(Arguments args, ClientSession session) {
        session.rename(args.bytes(2));
        return Step.ok();
    }

    /** Accepts and discards the library name and version that clients send after connecting. */
    private static Step setInfo(Arguments args) {
        if (!args.is(2, "lib-name") && !args.is(2, "lib-ver")) {
            throw new CommandException("ERR Unrecognized option '" + args.text(2) + "'");
        }
        return Step.ok();
    }
}
