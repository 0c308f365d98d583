package dev.lockstep.raft.storage.tools;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import picocli.CommandLine;

/** The entry point of the {@code lockstep-storage} command. */
public final class Main {
    private Main() {}

    /**
     * Runs a command, then exits the JVM with one of the codes that {@code lockstep-storage help}
     * lists.
     *
     * @param arguments the subcommand and its options
     */
    public static void main(String[] arguments) {
        System.exit(commandLine().execute(arguments));
    }

    /** Returns the commands, for another tool to mount. Confirmations come from standard input. */
    public static CommandLine commandLine() {
        BufferedReader in =
                new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset()));
        return StorageCommand.line(in);
    }
}
