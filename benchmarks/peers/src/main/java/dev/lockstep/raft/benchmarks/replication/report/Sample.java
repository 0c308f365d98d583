package dev.lockstep.raft.benchmarks.replication.report;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The values of one measurement, or the reason why it has none. */
public record Sample(int round, Outcome outcome, Map<Metric, Double> values, String note) {
    /** How a measurement ended. */
    public enum Outcome {
        MEASURED("measured"),
        NOT_COMPARABLE("not comparable"),
        OVERLOADED("rate not sustained"),
        NOT_RUN("not run"),
        FAILED("failed");

        private final String label;

        Outcome(String label) {
            this.label = label;
        }

        String label() {
            return label;
        }
    }

    public static Sample measured(int round, Map<Metric, Double> values) {
        return new Sample(round, Outcome.MEASURED, new TreeMap<>(values), "");
    }

    public static Sample overloaded(int round) {
        return new Sample(round, Outcome.OVERLOADED, Map.of(), Outcome.OVERLOADED.label());
    }

    public static Sample notRun(int round, String reason) {
        return new Sample(round, Outcome.NOT_RUN, Map.of(), "not run: " + reason);
    }

    public static Sample failed(int round, IOException cause) {
        return failed(round, Objects.toString(cause.getMessage(), cause.toString()));
    }

    public static Sample failed(int round, String reason) {
        return new Sample(round, Outcome.FAILED, Map.of(), "failed: " + reason);
    }

    /** Adds a remark that the tables show beside the values. */
    public Sample withCaveat(String caveat) {
        return new Sample(round, outcome, values, note.isEmpty() ? caveat : note + "; " + caveat);
    }

    /** Keeps the values, if there are any, out of ratios and charts. */
    public Sample notComparable(String reason) {
        return values.isEmpty()
                ? this
                : new Sample(round, Outcome.NOT_COMPARABLE, values, note)
                        .withCaveat("not in the ratios: " + reason);
    }

    /** Makes the paths in the note relative. */
    Sample relativeTo(Path directory) {
        return new Sample(round, outcome, values, note.replace(directory + File.separator, ""));
    }

    String summary() {
        return note
                + (note.isEmpty() || values.isEmpty() ? "" : "; ")
                + values.entrySet().stream()
                        .map(each -> each.getKey() + " " + each.getKey().format(each.getValue()))
                        .collect(Collectors.joining("; "));
    }
}
