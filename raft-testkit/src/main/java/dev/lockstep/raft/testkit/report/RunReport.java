package dev.lockstep.raft.testkit.report;

import dev.lockstep.raft.testkit.check.Operation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects the checks, operations, faults and leaders of a test run, and writes them as one HTML
 * file that contains no scripts and loads nothing. The file's size does not grow with the number of
 * operations.
 *
 * <p>Times are nanoseconds since the start of the run, and may be added in any order. The run ends
 * at the latest time added. All text is escaped. This class is not thread-safe.
 */
public final class RunReport {
    /** The result of a check, in order of severity. */
    public enum Result {
        /** The check found no violation. */
        PASSED,
        /** The check reached no conclusion, which fails the run. */
        UNDECIDED,
        /** The check found a violation. */
        FAILED
    }

    record Check(String name, Result result, String explanation, List<Operation<?, ?>> involved) {}

    record Fault(String kind, String description, long startNanos, long endNanos) {}

    record LeaderChange(long atNanos, @Nullable String node) {}

    private final String title;
    private final Map<String, String> details = new LinkedHashMap<>();
    private final List<Check> checks = new ArrayList<>();
    private final List<Fault> faults = new ArrayList<>();
    private final List<LeaderChange> leaders = new ArrayList<>();
    private final Samples samples = new Samples();
    private long endNanos;

    /** Creates an empty report with the given heading. */
    public RunReport(String title) {
        this.title = title;
    }

    /** Adds a fact about the run, such as its seed or the command that repeats it. */
    public RunReport detail(String name, Object value) {
        details.put(name, value.toString());
        return this;
    }

    /** Adds the result of a check. The explanation may be empty or have several lines. */
    public RunReport check(String name, Result result, String explanation) {
        return check(name, result, explanation, List.of());
    }

    /**
     * Adds the result of a check, with a timeline of the operations involved.
     *
     * @param involved the operations, most relevant first. The timeline highlights the first one
     *     and shows at most 60, in order of invocation. They are not added to the statistics.
     */
    public RunReport check(
            String name,
            Result result,
            String explanation,
            List<? extends Operation<?, ?>> involved) {
        checks.add(new Check(name, result, explanation, List.copyOf(involved)));
        return this;
    }

    /**
     * Adds an operation to the latency, throughput and outage statistics.
     *
     * @throws IllegalArgumentException if a time is negative or the times are out of order
     */
    public RunReport operation(Operation.Outcome outcome, long invokedNanos, long returnedNanos) {
        include(invokedNanos, returnedNanos);
        samples.add(outcome, invokedNanos, returnedNanos);
        return this;
    }

    /** Adds each operation of a history, as {@link #operation} does. */
    public RunReport operations(Iterable<? extends Operation<?, ?>> history) {
        for (Operation<?, ?> each : history) {
            operation(each.outcome(), each.invokedNanos(), each.returnedNanos());
        }
        return this;
    }

    /**
     * Adds a fault.
     *
     * @param kind the name by which faults are grouped, such as {@code kill-majority}
     * @param description what this fault did, such as {@code killed n1 and n3}
     * @param startNanos when the injection began
     * @param endNanos when the fault was healed; equal to the start if it has no duration
     * @throws IllegalArgumentException if a time is negative or the times are out of order
     */
    public RunReport fault(String kind, String description, long startNanos, long endNanos) {
        include(startNanos, endNanos);
        faults.add(new Fault(kind, description, startNanos, endNanos));
        return this;
    }

    /**
     * Records the leader from the given time on. Repeated observations of one leader are merged.
     *
     * @param node the leader, or {@code null} if none is known
     * @throws IllegalArgumentException if the time is negative
     */
    public RunReport leader(long atNanos, @Nullable String node) {
        include(atNanos, atNanos);
        leaders.add(new LeaderChange(atNanos, node));
        return this;
    }

    /** Returns the most severe result of all checks, or {@code UNDECIDED} if there are none. */
    public Result result() {
        return checks.stream()
                .map(Check::result)
                .max(Comparator.naturalOrder())
                .orElse(Result.UNDECIDED);
    }

    /** Returns the outages of each kind of fault, longest first. */
    public List<Outage> outages() {
        return Outages.byKind(Outages.perFault(faults, samples));
    }

    /** Returns the report as an HTML document. */
    public String toHtml() {
        return new ReportPage(samples, faults, leaders, endNanos)
                .render(title, result(), details, checks);
    }

    /**
     * Writes the HTML document. Creates missing directories and replaces an existing file.
     *
     * @throws IOException if the file cannot be written
     */
    public void writeHtml(Path file) throws IOException {
        Path directory = file.getParent();
        if (directory != null && !Files.isDirectory(directory)) {
            Files.createDirectories(directory);
        }
        Files.writeString(file, toHtml(), StandardCharsets.UTF_8);
    }

    private void include(long fromNanos, long toNanos) {
        if (fromNanos < 0 || toNanos < fromNanos) {
            throw new IllegalArgumentException(
                    "invalid interval from "
                            + fromNanos
                            + " to "
                            + toNanos
                            + ": pass nanoseconds since the start of the run, the earlier first");
        }
        endNanos = Math.max(endNanos, toNanos);
    }
}
