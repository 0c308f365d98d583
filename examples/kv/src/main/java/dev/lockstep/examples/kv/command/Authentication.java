package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.protocol.Password;
import dev.lockstep.raft.model.Payload;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tracks whether one client has given the password. The only user is {@code default}. */
public final class Authentication {
    private static final Set<String> ALWAYS_ALLOWED = Set.of("auth", "hello", "quit", "reset");

    private final @Nullable Password password;
    private boolean accepted;

    Authentication(@Nullable Password password) {
        this.password = password;
    }

    public boolean isComplete() {
        return accepted || password == null;
    }

    /** Refuses a command that this client may not run yet. */
    void check(Arguments args) {
        if (!isComplete() && !ALWAYS_ALLOWED.contains(args.lower(0))) {
            throw new CommandException("NOAUTH Authentication required.");
        }
    }

    /** Runs AUTH. */
    Step auth(Arguments args) {
        if (args.size() > 3) {
            throw CommandException.syntax();
        }
        if (args.size() == 2 && password == null) {
            throw new CommandException(
                    "ERR AUTH <password> called without any password configured for the default"
                            + " user. Are you sure your configuration is correct?");
        }
        logIn(args.size() == 2 ? "default" : args.text(1), args.bytes(args.size() - 1));
        return Step.ok();
    }

    /** As in Redis, a failed attempt does not undo an earlier success. */
    void logIn(String user, Payload attempt) {
        if ((password != null && !password.matches(attempt)) || !user.equals("default")) {
            throw new CommandException(
                    "WRONGPASS invalid username-password pair or user is disabled.");
        }
        accepted = true;
    }

    void reset() {
        accepted = false;
    }
}
