package dev.lockstep.raft.benchmarks.replication.report;

import java.util.List;

/** An SVG chart of one metric's medians. Each scenario has its own linear scale from zero. */
final class BarChart {
    private static final int WIDTH = 800;
    private static final int MARGIN = 16;
    private static final int BAR_START = 110;
    private static final int BAR_LENGTH = 420;
    private static final int LINE = 20;

    private final StringBuilder body = new StringBuilder();
    private final Metric metric;
    private int baseline = LINE + 4;

    private BarChart(Metric metric) {
        this.metric = metric;
    }

    static String draw(List<Table> tables, Metric metric) {
        BarChart chart = new BarChart(metric);
        String better = metric == Metric.THROUGHPUT ? "higher" : "lower";
        String title = metric + ", median and range; " + better + " is better";
        chart.text(MARGIN, "bold", title);
        tables.forEach(chart::panel);
        return """
                <svg xmlns="http://www.w3.org/2000/svg" width="%s" height="%s" role="img"
                     font-family="sans-serif" font-size="13">
                <title>%s</title>
                <rect width="100%%" height="100%%" fill="white"/>
                %s</svg>
                """
                .formatted(WIDTH, chart.baseline + MARGIN, title, chart.body);
    }

    private void panel(Table table) {
        baseline += LINE + LINE / 2;
        text(MARGIN, "bold", table.scenario().title());
        double max =
                table.rows().stream()
                        .flatMapToDouble(row -> row.median(metric).stream())
                        .max()
                        .orElse(0);
        for (Series row : table.rows()) {
            baseline += LINE;
            text(MARGIN, "normal", row.system());
            long length =
                    max == 0 ? 0 : Math.round(BAR_LENGTH * row.median(metric).orElse(0) / max);
            String color = row.isLockstep() ? "#0969da" : "#8c959f";
            body.append(
                    "<rect x='%s' y='%s' width='%s' height='14' fill='%s'/>\n"
                            .formatted(BAR_START, baseline - 12, length, color));
            text(BAR_START + length + 6, "normal", row.format(metric) + " " + row.notes());
        }
    }

    private void text(long x, String weight, String content) {
        String escaped = content.strip().replace("&", "&amp;").replace("<", "&lt;");
        body.append(
                "<text x='%s' y='%s' font-weight='%s'>%s</text>\n"
                        .formatted(x, baseline, weight, escaped));
    }
}
