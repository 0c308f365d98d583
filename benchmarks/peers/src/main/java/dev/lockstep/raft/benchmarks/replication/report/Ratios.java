package dev.lockstep.raft.benchmarks.replication.report;

import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/** Markdown tables of throughput ratios. Each is taken within a round, and shown with its range. */
record Ratios(List<Table> tables) {
    String markdown() {
        return section(
                        "Throughput of Lockstep / an earlier release",
                        Series::isRelease,
                        (table, release) -> ratio(table.lockstep(), table.row(release)))
                + section(
                        "Throughput / that of the same writes at the leader of one group",
                        row -> true,
                        (table, system) -> ratio(table.row(system), atLeader(table, system)));
    }

    private Optional<Series> atLeader(Table table, String system) {
        Scenario base = new Scenario(Scenario.SINGLE_WRITE.suite(), table.scenario().load());
        return tables.stream()
                .filter(other -> other.scenario().equals(base) && !table.scenario().equals(base))
                .findFirst()
                .flatMap(other -> other.row(system));
    }

    private static String ratio(Optional<Series> dividend, Optional<Series> divisor) {
        return dividend.flatMap(own -> divisor.map(own::dividedBy))
                .map(ratios -> ratios.format(Metric.THROUGHPUT))
                .orElse("");
    }

    private String section(
            String title, Predicate<Series> hasColumn, BiFunction<Table, String, String> cell) {
        List<String> systems =
                tables.stream()
                        .flatMap(table -> table.rows().stream())
                        .filter(hasColumn)
                        .map(Series::system)
                        .distinct()
                        .toList();
        StringBuilder rows = new StringBuilder();
        for (Table table : tables) {
            List<String> cells = systems.stream().map(system -> cell.apply(table, system)).toList();
            if (!cells.stream().allMatch(String::isEmpty)) {
                rows.append(Table.line(table.scenario().title(), cells.stream()));
            }
        }
        return Summary.section(title, systems.stream().map(Series::displayName).toList(), rows);
    }
}
