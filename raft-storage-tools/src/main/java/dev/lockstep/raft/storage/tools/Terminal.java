package dev.lockstep.raft.storage.tools;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Prints command output and asks the operator for confirmation. */
final class Terminal {
    private final BufferedReader in;
    private final PrintWriter out;

    Terminal(BufferedReader in, PrintWriter out) {
        this.in = in;
        this.out = out;
    }

    void print(String format, @Nullable Object... values) {
        out.printf(Locale.ROOT, format + "%n", values);
        out.flush();
    }

    /**
     * Asks for confirmation.
     *
     * @param yes whether {@code --yes} was given, which skips the prompt
     * @throws RefusedException if the operator does not confirm
     */
    void confirm(boolean yes) throws IOException {
        if (yes) {
            return;
        }
        out.print("Type yes to continue: ");
        out.flush();
        String answer = in.readLine();
        if (answer == null || !answer.strip().equals("yes")) {
            throw new RefusedException("not confirmed; nothing was changed");
        }
    }
}
