package dev.lockstep.raft.benchmarks.replication.report;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compact Markdown tables of medians, with one row per scenario. */
record Summary(List<Table> tables) {
    private static final List<Metric> HEADLINE =
            List.of(Metric.THROUGHPUT, Metric.P50, Metric.P99, Metric.CPU);

    String markdown() {
        StringBuilder text = new StringBuilder(headline());
        text.append(new Ratios(tables).markdown());
        Stream.concat(
                        HEADLINE.stream(),
                        Stream.of(
                                Metric.BUSIEST_THREAD,
                                Metric.ALLOCATION,
                                Metric.ERRORS,
                                Metric.JIT,
                                Metric.START_CPU,
                                Metric.START_TIME,
                                Metric.DOWNTIME))
                .forEach(metric -> text.append(bySystem(metric)));
        String notes =
                tables.stream().flatMap(Summary::notes).distinct().collect(Collectors.joining());
        return text + (notes.isEmpty() ? "" : "\n## Notes (†)\n\n" + notes);
    }

    private String headline() {
        StringBuilder rows = new StringBuilder();
        for (Table table : tables) {
            table.lockstep()
                    .filter(own -> own.median(Metric.P50).isPresent())
                    .ifPresent(
                            own ->
                                    rows.append(
                                            Table.line(
                                                    table.scenario().title(),
                                                    HEADLINE.stream()
                                                            .map(
                                                                    metric ->
                                                                            withRatio(
                                                                                    table, own,
                                                                                    metric)))));
        }
        return section(
                "Lockstep, with its ratio to the best peer in each column",
                HEADLINE.stream().map(Metric::toString).toList(),
                rows);
    }

    private static String withRatio(Table table, Series own, Metric metric) {
        String ratio = table.ratio(metric);
        return own.brief(metric) + (ratio.isEmpty() ? "" : " (" + ratio + "×)");
    }

    private String bySystem(Metric metric) {
        List<String> systems =
                tables.stream()
                        .flatMap(table -> table.rows().stream())
                        .map(Series::system)
                        .distinct()
                        .toList();
        StringBuilder rows = new StringBuilder();
        for (Table table : tables) {
            if (table.has(metric)) {
                Stream<String> cells =
                        systems.stream()
                                .map(
                                        system ->
                                                table.row(system)
                                                        .map(row -> row.brief(metric))
                                                        .orElse(""));
                rows.append(Table.line(table.scenario().title(), cells));
            }
        }
        return section(metric.title(), systems.stream().map(Series::displayName).toList(), rows);
    }

    static String section(String title, List<String> columns, CharSequence rows) {
        if (rows.isEmpty()) {
            return "";
        }
        String header = Table.line("Load", columns.stream());
        String rule = Table.line("---", columns.stream().map(column -> "---:"));
        return "\n## " + title + "\n\n" + header + rule + rows;
    }

    private static Stream<String> notes(Table table) {
        return table.rows().stream()
                .filter(row -> !row.notes().isEmpty())
                .map(
                        row ->
                                "- %s, %s: %s\n"
                                        .formatted(
                                                Series.displayName(row.system()),
                                                table.scenario().suite(),
                                                row.notes()));
    }
}
