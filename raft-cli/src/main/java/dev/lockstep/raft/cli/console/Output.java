package dev.lockstep.raft.cli.console;

import static dev.lockstep.raft.model.LogText.escape;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import dev.lockstep.raft.model.LogText;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** Prints results as text or JSON. Escapes every character that could control a terminal. */
public final class Output {
    @Option(
            names = "--json",
            scope = ScopeType.INHERIT,
            description = "Print JSON instead of text.")
    public boolean json;

    private final PrintWriter out;
    private final PrintWriter err;
    private final boolean terminal;
    private final List<Object> groups = new ArrayList<>();
    private final Map<String, String> failedGroups = new TreeMap<>();

    /** The lines that a {@link #deferred} output holds back; null in any other. */
    private @Nullable List<Consumer<Output>> held;

    private volatile @Nullable Progress latestProgress;

    public Output(PrintWriter out, PrintWriter err, boolean terminal) {
        this.out = out;
        this.err = err;
        this.terminal = terminal;
    }

    /** Returns an output for another thread, which holds lines and warnings for {@link #print}. */
    public Output deferred() {
        PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
        Output deferred = new Output(nowhere, nowhere, false);
        deferred.held = new ArrayList<>();
        return deferred;
    }

    /** Prints what a deferred output holds, once its thread is done with it. */
    public void print(Output deferred) {
        Objects.requireNonNull(deferred.held).forEach(line -> line.accept(this));
    }

    /** Prints a line, except in JSON mode. */
    public void text(String line) {
        if (held != null) {
            held.add(target -> target.text(line));
        } else if (!json) {
            out.println(escape(line));
        }
    }

    /** Prints a value in JSON mode only. */
    public void json(Object value) {
        if (json) {
            Gson gson =
                    new GsonBuilder()
                            .setPrettyPrinting()
                            .serializeNulls()
                            .disableHtmlEscaping()
                            .create();
            gson.toJson(value).lines().map(LogText::escape).forEach(out::println);
        }
    }

    /** Prints a record with one more field, in JSON mode only. */
    public void json(Record value, String field, @Nullable Object more) {
        if (json) {
            Gson gson = new GsonBuilder().serializeNulls().create();
            JsonObject object = gson.toJsonTree(value).getAsJsonObject();
            object.add(field, gson.toJsonTree(more));
            json(object);
        }
    }

    /** Prints one value of a stream on one line, in JSON mode only. */
    public void jsonLine(Object value) {
        if (json) {
            out.println(
                    escape(
                            new GsonBuilder()
                                    .serializeNulls()
                                    .disableHtmlEscaping()
                                    .create()
                                    .toJson(value)));
        }
    }

    /** Flushes the results, and returns whether their reader has gone. */
    public boolean isClosed() {
        return out.checkError();
    }

    /** Asks on standard error, and fails unless the answer on standard input is yes. */
    public void confirm(String consequence) throws IOException {
        err.println(escape(consequence));
        err.print("Type yes to continue: ");
        err.flush();
        String answer =
                new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset()))
                        .readLine();
        if (answer == null || !answer.strip().equals("yes")) {
            throw new CommandException(
                    Exit.REFUSED, "not confirmed; nothing was changed. In a script, use --yes");
        }
    }

    /** Prints aligned columns, except in JSON mode. */
    public void table(List<String> header, List<List<?>> rows) {
        List<List<String>> cells = new ArrayList<>(List.of(header));
        for (List<?> row : rows) {
            cells.add(row.stream().map(cell -> escape(cell.toString())).toList());
        }
        int[] widths = new int[header.size()];
        for (List<String> row : cells) {
            Arrays.setAll(widths, i -> Math.max(widths[i], row.get(i).length()));
        }
        for (List<String> row : cells) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < widths.length; i++) {
                line.append(row.get(i)).append(" ".repeat(widths[i] - row.get(i).length() + 2));
            }
            text(line.toString().stripTrailing());
        }
    }

    /** Keeps a group's result for the JSON object. */
    public void addGroup(Object result) {
        groups.add(result);
    }

    /** Keeps the reason why a group is not done for the JSON object. */
    public void addFailedGroup(String group, String reason) {
        failedGroups.put(group, reason);
    }

    /** Prints the groups' results in JSON mode only. */
    public void printGroups() {
        json(Map.of("groups", groups));
    }

    public void warn(String message) {
        if (held != null) {
            held.add(target -> target.warn(message));
        } else {
            err.println("lockstep: " + escape(message));
        }
    }

    /** Reports a failure and returns its exit code. */
    public int fail(Exit exit, String message) {
        warn(message);
        json(new Failure(message, exit.code, groups, failedGroups));
        return exit.code;
    }

    record Failure(
            String error, int exitCode, List<Object> groups, Map<String, String> failedGroups) {}

    public Progress progress(String label) {
        Progress progress = new Progress(err, terminal, label);
        latestProgress = progress;
        return progress;
    }

    /** Returns the last progress update, or an empty string. Any thread may call this. */
    public String latestProgress() {
        Progress progress = latestProgress;
        return progress == null ? "" : progress.latest();
    }

    public static String size(long bytes) {
        if (bytes < 1024) {
            return bytes + " B";
        }
        int unit = (63 - Long.numberOfLeadingZeros(bytes)) / 10;
        return String.format(
                Locale.ROOT, "%.1f %ciB", bytes / Math.pow(1024, unit), "KMGTPE".charAt(unit - 1));
    }

    public static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }
}
