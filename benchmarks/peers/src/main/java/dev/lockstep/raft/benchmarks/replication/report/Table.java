package dev.lockstep.raft.benchmarks.replication.report;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/** All systems' results in one scenario. */
record Table(Scenario scenario, List<Series> rows) {
    boolean has(Metric metric) {
        return rows.stream().anyMatch(row -> row.median(metric).isPresent());
    }

    Optional<Series> row(String system) {
        return rows.stream().filter(row -> row.system().equals(system)).findFirst();
    }

    Optional<Series> lockstep() {
        return rows.stream().filter(Series::isLockstep).findFirst();
    }

    String markdown() {
        List<Metric> metrics = Stream.of(Metric.values()).filter(this::has).toList();
        StringBuilder text = new StringBuilder("\n## " + scenario.title() + "\n\n");
        text.append(line("system", metrics.stream().map(Metric::toString), "notes"));
        text.append(line("---", metrics.stream().map(metric -> "---:"), "---"));
        for (Series row : rows) {
            text.append(line(row.system(), metrics.stream().map(row::format), row.notes()));
        }
        if (metrics.stream().anyMatch(metric -> !ratio(metric).isEmpty())) {
            text.append(line("lockstep / best peer", metrics.stream().map(this::ratio), ""));
        }
        return text.toString();
    }

    /** Formats the ratio of Lockstep's median to the best peer's, or nothing if one is missing. */
    String ratio(Metric metric) {
        OptionalDouble own = medians(metric, true).findFirst();
        DoubleStream peers = medians(metric, false);
        OptionalDouble best = metric == Metric.THROUGHPUT ? peers.max() : peers.min();
        if (metric.isDiagnostic() || own.isEmpty() || best.orElse(0) == 0) {
            return "";
        }
        return String.format(Locale.ROOT, "%.2f", own.orElseThrow() / best.orElseThrow());
    }

    private DoubleStream medians(Metric metric, boolean lockstep) {
        return rows.stream()
                .filter(
                        row ->
                                row.isLockstep() == lockstep
                                        && !row.isRelease()
                                        && row.isComparable())
                .flatMapToDouble(row -> row.median(metric).stream());
    }

    private static String line(String first, Stream<String> cells, String last) {
        return line(first, Stream.concat(cells, Stream.of(last)));
    }

    static String line(String first, Stream<String> cells) {
        return cells.collect(Collectors.joining(" | ", "| " + first + " | ", " |\n"));
    }
}
