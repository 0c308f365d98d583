package dev.lockstep.raft.benchmarks.replication.report;

import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The values of one measurement, or the reason why it has none. */
public record Sample(int round, Outcome outcome, Map<Metric, Double> values, String note) {
    /** How a measurement ended. */
    public enum Outcome {
        MEASURED,
        OVERLOADED,
        NOT_RUN,
        FAILED
    }

    public static Sample measured(int round, Map<Metric, Double> values) {
        return new Sample(round, Outcome.MEASURED, new TreeMap<>(values), "");
    }

    public static Sample overloaded(int round) {
        return new Sample(round, Outcome.OVERLOADED, Map.of(), "rate not sustained");
    }

    public static Sample notRun(int round, String reason) {
        return new Sample(round, Outcome.NOT_RUN, Map.of(), "not run: " + reason);
    }

    public static Sample failed(int round, IOException cause) {
        return new Sample(round, Outcome.FAILED, Map.of(), "failed: " + cause.getMessage());
    }

    String summary() {
        return note
                + values.entrySet().stream()
                        .map(each -> each.getKey() + " " + each.getKey().format(each.getValue()))
                        .collect(Collectors.joining("; "));
    }
}
