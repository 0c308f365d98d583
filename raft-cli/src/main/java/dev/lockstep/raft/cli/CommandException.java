package dev.lockstep.raft.cli;

import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import javax.net.ssl.SSLException;

/** Ends a command with a one-line message and an exit code. */
final class CommandException extends RuntimeException {
    private static final long serialVersionUID = 1;

    final Exit exit;

    /** Whether the request certainly had no effect, and may succeed shortly. */
    final boolean retryable;

    CommandException(Exit exit, String message) {
        this(exit, message, false);
    }

    CommandException(Exit exit, String message, boolean retryable) {
        super(message);
        this.exit = exit;
        this.retryable = retryable;
    }

    /** Describes an error, including those whose message is only a file or host name. */
    static String describe(Exception e) {
        String message = Objects.requireNonNullElse(e.getMessage(), e.toString());
        if (e instanceof NoSuchFileException) {
            return message + ": no such file or directory";
        } else if (e instanceof AccessDeniedException) {
            return message + ": permission denied";
        } else if (e instanceof FileAlreadyExistsException) {
            return message + " already exists; choose another name";
        } else if (e instanceof UnknownHostException) {
            return "unknown host " + message;
        } else if (e instanceof SSLException) {
            return "TLS failed: " + message + "; check the scheme, --cacert, --cert and --key";
        }
        return e instanceof IOException || e instanceof CommandException ? message : e.toString();
    }
}
