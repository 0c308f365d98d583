package dev.lockstep.raft.harness.cli;

import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Objects;
import picocli.CommandLine;

/** The entry point of {@code raft-harness/run}. */
public final class Main {
    private Main() {}

    /** Runs a command, and exits with 0 if it passed and 1 otherwise. */
    public static void main(String[] args) {
        System.exit(commandLine().execute(args));
    }

    static CommandLine commandLine() {
        Checkout checkout =
                new Checkout(Path.of(System.getProperty("lockstep.root", "")).toAbsolutePath());
        CommandLine line = new CommandLine(new RunCommand(checkout)).setExpandAtFiles(false);
        line.getCommandSpec().version("lockstep-harness " + RaftHost.libraryVersion());
        return line.setParameterExceptionHandler(
                        (error, args) -> fail(line, error.getMessage() + "; try --help"))
                .setExecutionExceptionHandler((error, command, parsed) -> explain(line, error));
    }

    private static int explain(CommandLine line, Exception error) {
        if (error instanceof FileSystemException file) {
            String reason =
                    Objects.requireNonNullElse(file.getReason(), file.getClass().getSimpleName());
            return fail(line, "cannot use " + file.getFile() + ": " + reason);
        }
        if (error instanceof IOException
                || error instanceof IllegalArgumentException
                || error instanceof InterruptedException) {
            return fail(line, Objects.requireNonNullElse(error.getMessage(), error.toString()));
        }
        error.printStackTrace(line.getErr());
        return fail(line, error.toString());
    }

    private static int fail(CommandLine line, String message) {
        line.getErr().println("FAILED: " + message);
        return 1;
    }
}
