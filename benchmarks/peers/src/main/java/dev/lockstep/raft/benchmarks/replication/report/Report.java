package dev.lockstep.raft.benchmarks.replication.report;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.function.Consumer;

/** Collects samples. It saves after each one, so that an interrupted run keeps its results. */
public final class Report {
    /** The row of {@link Scenario#FLOOR} with which latencies are compared. */
    public static final String FLOOR_TOTAL = "sum";

    private static final Gson GSON =
            new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create();

    record Document(Map<String, String> environment, List<Table> tables) {}

    private final Map<Scenario, Map<String, Series>> results = new LinkedHashMap<>();
    private final Path directory;
    private final Map<String, String> environment;
    private final Consumer<String> progress;
    private boolean failures;

    public Report(Path directory, Map<String, String> environment, Consumer<String> progress) {
        this.directory = directory;
        this.environment = environment;
        this.progress = progress;
    }

    public void add(Scenario scenario, String system, Sample sample) {
        results.computeIfAbsent(scenario, key -> new LinkedHashMap<>())
                .computeIfAbsent(system, key -> new Series(key, new ArrayList<>()))
                .samples()
                .add(sample);
        failures |= sample.outcome() == Sample.Outcome.FAILED;
        progress.accept(
                "round %s, %s, %s: %s"
                        .formatted(sample.round(), system, scenario.title(), sample.summary()));
        try {
            Files.writeString(directory.resolve("results.md"), markdown());
            String json = GSON.toJson(new Document(environment, tables()));
            Files.writeString(directory.resolve("results.json"), json + "\n");
            if (!scenario.equals(Scenario.FLOOR)) {
                saveCharts(scenario.suite());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot save the results in " + directory, e);
        }
    }

    public boolean hasFailures() {
        return failures;
    }

    public String markdown() {
        StringBuilder text = new StringBuilder("# Replication benchmark\n\n");
        environment.forEach((key, value) -> text.append("- " + key + ": " + value + "\n"));
        text.append("\nValues are medians, with the range of the samples in parentheses.\n");
        for (Table table : tables()) {
            text.append(table.markdown());
            if (table.scenario().equals(Scenario.SINGLE_WRITE)) {
                text.append(floorRatios(table));
            }
        }
        return text.toString();
    }

    private String floorRatios(Table table) {
        Series floor = results.getOrDefault(Scenario.FLOOR, Map.of()).get(FLOOR_TOTAL);
        double floorMillis = floor == null ? 0 : floor.median(Metric.P50).orElse(0);
        List<String> ratios = new ArrayList<>();
        for (Series row : table.rows()) {
            OptionalDouble p50 = row.median(Metric.P50);
            if (floorMillis > 0 && p50.isPresent()) {
                double ratio = p50.orElseThrow() / floorMillis;
                ratios.add(String.format(Locale.ROOT, "%s %.2f", row.system(), ratio));
            }
        }
        return ratios.isEmpty() ? "" : "\np50 / floor: " + String.join(", ", ratios) + "\n";
    }

    private List<Table> tables() {
        return results.entrySet().stream()
                .map(each -> new Table(each.getKey(), List.copyOf(each.getValue().values())))
                .toList();
    }

    private void saveCharts(String suite) throws IOException {
        List<Table> tables =
                tables().stream().filter(table -> table.scenario().suite().equals(suite)).toList();
        for (Metric metric : Metric.values()) {
            if (metric != Metric.ERRORS && tables.stream().anyMatch(table -> table.has(metric))) {
                String name = suite + "-" + metric.name().toLowerCase(Locale.ROOT) + ".svg";
                Files.writeString(directory.resolve(name), BarChart.draw(tables, metric));
            }
        }
    }
}
