package dev.lockstep.raft.benchmarks.services;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Formats the results of one service in Markdown. */
final class Report {
    private Report() {}

    /** Takes results by version. A ratio is the first version's figure divided by another's. */
    static String of(String service, Map<String, Result> byVersion) {
        List<String> versions = List.copyOf(byVersion.keySet());
        List<Result> results = List.copyOf(byVersion.values());
        List<String> header = new ArrayList<>(List.of("Figure"));
        byVersion.forEach(
                (version, result) ->
                        header.add(version + (result.complete() ? "" : " (ended early)")));
        versions.stream().skip(1).forEach(version -> header.add(versions.get(0) + " / " + version));
        StringBuilder out = new StringBuilder("## " + service + "\n\n");
        out.append(row(header)).append(row(Collections.nCopies(header.size(), "---")));
        for (Figure figure : Figure.values()) {
            if (results.stream().noneMatch(result -> result.figures().containsKey(figure))) {
                continue;
            }
            List<String> cells = new ArrayList<>(List.of(figure.label));
            for (Result result : results) {
                Double value = result.figures().get(figure);
                cells.add(value == null ? "-" : figure.format(value));
            }
            results.stream()
                    .skip(1)
                    .forEach(other -> cells.add(ratio(figure, results.get(0), other)));
            out.append(row(cells));
        }
        out.append('\n');
        byVersion.forEach(
                (version, result) -> {
                    out.append("- " + version + ": " + outcome(result) + "\n");
                    result.warnings()
                            .forEach(
                                    (text, count) ->
                                            out.append("  - " + count + " x " + text + "\n"));
                });
        return out.append('\n').toString();
    }

    static String outcome(Result result) {
        return result.problem() == null ? "verified" : "FAILED: " + result.problem();
    }

    private static String ratio(Figure figure, Result first, Result other) {
        Double value = first.figures().get(figure);
        Double base = other.figures().get(figure);
        if (!first.complete() || !other.complete() || value == null || base == null) {
            return "-";
        } else if (base == 0) {
            return value == 0 ? "-" : "new";
        }
        return String.format(Locale.ROOT, "%.2f", value / base);
    }

    private static String row(List<String> cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }
}
