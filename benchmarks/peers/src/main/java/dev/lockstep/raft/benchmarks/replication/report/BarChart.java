package dev.lockstep.raft.benchmarks.replication.report;

import java.util.Arrays;
import java.util.List;

/**
 * An SVG chart of one metric, with a panel per scenario. Each panel has its own linear scale from
 * zero. The background is opaque, because a page's theme may differ from the browser's.
 */
final class BarChart {
    private static final int COLUMNS = 2;
    private static final int PANEL_WIDTH = 400;
    private static final int MARGIN = 20;
    private static final int HEADER = 62;
    private static final int BAR_START = 104;
    private static final int BAR_LENGTH = 200;
    private static final int LINE = 19;

    @SuppressWarnings("InlineFormatString") // too long to read in the call
    private static final String DOCUMENT =
            """
            <svg xmlns="http://www.w3.org/2000/svg" width="%1$s" height="%2$s" viewBox="0 0 %1$s %2$s"
                 role="img" font-family="Helvetica, Arial, sans-serif" font-size="13">
            <title>%3$s</title>
            <style>
            text { fill: #1f2328 } line { stroke: #1f2328 } .page { fill: #f6f8fa }
            .own { fill: #0969da } .peer { fill: #afb8c1 } .note { fill: #59636e }
            .bold, .title { font-weight: bold } .title { font-size: 16px }
            @media (prefers-color-scheme: dark) {
              text { fill: #f0f6fc } line { stroke: #f0f6fc } .page { fill: #151b23 }
              .own { fill: #4493f8 } .peer { fill: #59636e } .note { fill: #9198a1 }
            }
            </style>
            <rect class="page" width="%1$s" height="%2$s" rx="6"/>
            %4$s</svg>
            """;

    private final StringBuilder body = new StringBuilder();
    private final Metric metric;

    private BarChart(Metric metric) {
        this.metric = metric;
    }

    static String draw(List<Table> tables, Metric metric) {
        BarChart chart = new BarChart(metric);
        String better = metric == Metric.THROUGHPUT ? "Higher" : "Lower";
        chart.text(MARGIN, 30, "title", metric.title());
        chart.text(
                MARGIN,
                50,
                "note",
                better
                        + " is better. Bars are medians, lines are ranges. Each panel has its own scale.");
        int panelHeight =
                LINE * (2 + tables.stream().mapToInt(table -> table.rows().size()).max().orElse(0));
        int top = HEADER;
        for (int i = 0; i < tables.size(); i++) {
            top = HEADER + i / COLUMNS * panelHeight;
            chart.panel(tables.get(i), MARGIN + i % COLUMNS * PANEL_WIDTH, top + LINE);
        }
        return DOCUMENT.formatted(
                MARGIN + COLUMNS * PANEL_WIDTH, top + panelHeight, metric.title(), chart.body);
    }

    private void panel(Table table, int left, int baseline) {
        text(left, baseline, "bold", table.scenario().title());
        double max =
                table.rows().stream()
                        .filter(Series::isComparable)
                        .flatMapToDouble(row -> Arrays.stream(row.sorted(metric)))
                        .max()
                        .orElse(0);
        for (Series row : table.rows()) {
            baseline += LINE;
            text(left, baseline, weight(row), Series.displayName(row.system()));
            if (row.isComparable() && row.median(metric).isPresent()) {
                bar(row, left + BAR_START, baseline, max == 0 ? 0 : BAR_LENGTH / max);
            } else {
                text(left + BAR_START, baseline, "note", row.samples().get(0).outcome().label());
            }
        }
    }

    private void bar(Series row, int left, int baseline, double scale) {
        double median = row.median(metric).orElseThrow();
        double[] values = row.sorted(metric);
        long low = left + Math.round(scale * values[0]);
        long high = left + Math.round(scale * values[values.length - 1]);
        long length = Math.max(1, Math.round(scale * median));
        body.append(
                "<rect class='%s' x='%s' y='%s' width='%s' height='13'/>\n"
                        .formatted(row.isLockstep() ? "own" : "peer", left, baseline - 11, length));
        body.append(
                "<line x1='%1$s' x2='%2$s' y1='%3$s' y2='%3$s'/>\n"
                        .formatted(low, high, baseline - 4.5));
        int samples = row.samples().size();
        String partial =
                values.length < samples ? " (" + values.length + " of " + samples + ")" : "";
        text(high + 6, baseline, weight(row), metric.format(median) + partial);
    }

    private static String weight(Series row) {
        return row.isLockstep() ? "bold" : "plain";
    }

    private void text(long x, int y, String style, String content) {
        String escaped = content.replace("&", "&amp;").replace("<", "&lt;");
        body.append("<text class='%s' x='%s' y='%s'>%s</text>\n".formatted(style, x, y, escaped));
    }
}
