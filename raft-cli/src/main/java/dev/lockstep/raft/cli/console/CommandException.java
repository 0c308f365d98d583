package dev.lockstep.raft.cli.console;

import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Ends a command with a one-line message and an exit code. */
public final class CommandException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public final Exit exit;

    /** Whether the request certainly had no effect, and may succeed shortly. */
    public final boolean retryable;

    /** Whether the node does not know the request, which another node might. */
    public final boolean unsupported;

    /** The code with which the admin API has refused the request, or null. */
    public final @Nullable String code;

    public CommandException(Exit exit, String message) {
        this(exit, message, false);
    }

    public CommandException(Exit exit, String message, boolean retryable) {
        this(exit, message, retryable, false, null);
    }

    /** Creates the exception for a request that the admin API has refused. */
    public static CommandException refused(String code, String message, boolean retryable) {
        return new CommandException(Exit.REFUSED, message, retryable, false, code);
    }

    private CommandException(
            Exit exit,
            String message,
            boolean retryable,
            boolean unsupported,
            @Nullable String code) {
        super(message);
        this.code = code;
        this.unsupported = unsupported;
        this.exit = exit;
        this.retryable = retryable;
    }

    public static CommandException olderRelease(String endpoint) {
        return new CommandException(
                Exit.REFUSED,
                "the node at "
                        + endpoint
                        + " runs an older release without this command; nothing was done. Upgrade"
                        + " it, or use the endpoint of an upgraded node",
                false,
                true,
                null);
    }

    /** Describes an error, including those whose message is only a file or host name. */
    public static String describe(Exception e) {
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
