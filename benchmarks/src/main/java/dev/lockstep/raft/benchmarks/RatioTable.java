package dev.lockstep.raft.benchmarks;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Samples of several versions, with the first version's ratio to each other, round by round. */
final class RatioTable {
    /** The samples by row, and then by version. */
    private final Map<String, Map<String, List<Double>>> samples = new LinkedHashMap<>();

    void add(String row, String version, double value) {
        samples.computeIfAbsent(row, key -> new LinkedHashMap<>())
                .computeIfAbsent(version, key -> new ArrayList<>())
                .add(value);
    }

    String toMarkdown(List<String> versions) {
        String first = versions.get(0);
        List<String> others = versions.subList(1, versions.size());
        StringBuilder table = new StringBuilder("| Median (range) | " + first + " |");
        others.forEach(other -> table.append(" " + other + " | Ratio to " + other + " |"));
        table.append("\n| --- |").append(" ---: |".repeat(1 + 2 * others.size()));
        samples.forEach(
                (row, values) -> {
                    List<Double> own = Objects.requireNonNull(values.get(first));
                    table.append("\n| " + row + " | " + summary("%,.0f", own.stream()) + " |");
                    for (String other : others) {
                        List<Double> old = Objects.requireNonNull(values.get(other));
                        Stream<Double> ratios =
                                IntStream.range(0, own.size())
                                        .mapToObj(i -> own.get(i) / old.get(i));
                        table.append(" " + summary("%,.0f", old.stream()) + " |");
                        table.append(" " + summary("%.2f", ratios) + " |");
                    }
                });
        return table.toString();
    }

    private static String summary(String format, Stream<Double> values) {
        List<Double> sorted = values.sorted().toList();
        int last = sorted.size() - 1;
        double median = (sorted.get(last / 2) + sorted.get(sorted.size() / 2)) / 2;
        String pattern = last == 0 ? format : format + " (" + format + "-" + format + ")";
        return String.format(Locale.ROOT, pattern, median, sorted.get(0), sorted.get(last));
    }
}
