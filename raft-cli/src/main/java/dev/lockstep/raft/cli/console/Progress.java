package dev.lockstep.raft.cli.console;

import dev.lockstep.raft.model.LogText;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;

/** A progress bar on a terminal, and an occasional plain line elsewhere. */
public final class Progress implements AutoCloseable {
    private static final int BAR_WIDTH = 20;
    private static final int LINE_WIDTH = 79; // a line that wraps cannot be redrawn

    private final PrintWriter err;
    private final boolean terminal;
    private final String label;
    private long dueNanos = System.nanoTime();
    private volatile String latest = "";
    private String shown = "";

    Progress(PrintWriter err, boolean terminal, String label) {
        this.err = err;
        this.terminal = terminal;
        this.label = label;
    }

    public void update(double fraction, String detail) {
        int percent = (int) (100 * Math.max(0, Math.min(1, fraction)));
        int filled = percent * BAR_WIDTH / 100;
        String bar =
                terminal ? "[" + "#".repeat(filled) + "-".repeat(BAR_WIDTH - filled) + "] " : "";
        latest = LogText.escape(bar + percent + "% " + label + ": " + detail);
        if (System.nanoTime() - dueNanos >= 0) {
            show();
        }
    }

    /** Returns the last update. Any thread may call this. */
    String latest() {
        return latest;
    }

    /** Removes the bar from a terminal until the next update, so that a line can be printed. */
    public void erase() {
        if (terminal && !shown.isEmpty()) {
            err.print("\r" + " ".repeat(LINE_WIDTH) + "\r");
            err.flush();
            shown = "";
            dueNanos = System.nanoTime();
        }
    }

    private void show() {
        if (latest.equals(shown)) {
            return;
        }
        shown = latest;
        dueNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(terminal ? 100 : 2000);
        if (terminal) {
            err.print("\r" + (shown + " ".repeat(LINE_WIDTH)).substring(0, LINE_WIDTH));
        } else {
            err.println(shown);
        }
        err.flush();
    }

    @Override
    public void close() {
        show();
        if (terminal && !shown.isEmpty()) {
            err.println();
        }
    }
}
