package dev.lockstep.raft.testkit.report;

import static dev.lockstep.raft.testkit.report.Markup.count;
import static dev.lockstep.raft.testkit.report.Markup.duration;

import dev.lockstep.raft.testkit.check.Operation.Outcome;
import java.util.Arrays;
import java.util.List;

/** Draws throughput, latency, leaders and faults on one time axis. */
final class RunChart {
    private static final int PLOT_TOP = 32;
    private static final int PLOT_HEIGHT = 130;
    private static final int PLOT_BOTTOM = PLOT_TOP + PLOT_HEIGHT;
    private static final int LANE_HEIGHT = 16;

    /** More shaded faults than this would hide the data. The lanes still show them all. */
    private static final int MAX_SHADED_FAULTS = 80;

    /** An interval in a named lane. */
    record Span(String lane, String tooltip, long startNanos, long endNanos) {}

    private final Markup svg;
    private final TimeAxis axis;
    private final List<Span> leaders;
    private final List<Span> faults;

    RunChart(Markup svg, TimeAxis axis, List<Span> leaders, List<Span> faults) {
        this.svg = svg;
        this.axis = axis;
        this.leaders = visible(leaders, axis);
        this.faults = visible(faults, axis);
    }

    private static List<Span> visible(List<Span> spans, TimeAxis axis) {
        return spans.stream()
                .filter(span -> axis.overlaps(span.startNanos(), span.endNanos()))
                .toList();
    }

    void draw(Samples samples) {
        svg.add("<div class='card'>");
        if (samples.size() > 0) {
            // Short or sparse runs get wider buckets, which would otherwise show mostly noise.
            long dense = Math.min(samples.size() / 10, axis.nanos() / 100_000_000);
            int parts = dense >= 300 ? 300 : dense >= 100 ? 100 : 50;
            List<Samples.Bucket> buckets = samples.buckets(axis.fromNanos(), axis.toNanos(), parts);
            throughput(buckets);
            latency(buckets);
        }
        lanes("Leader", "leader", leaders);
        lanes("Faults", "fault", faults);
        svg.add("</div>\n");
    }

    private void throughput(List<Samples.Bucket> buckets) {
        double seconds = axis.nanos() / 1e9 / buckets.size();
        double[] ok = new double[buckets.size()];
        double[] withFailed = new double[ok.length];
        double[] all = new double[ok.length];
        for (int i = 0; i < ok.length; i++) {
            ok[i] = buckets.get(i).total(Outcome.OK) / seconds;
            withFailed[i] = ok[i] + buckets.get(i).total(Outcome.FAILED) / seconds;
            all[i] = withFailed[i] + buckets.get(i).total(Outcome.UNKNOWN) / seconds;
        }
        double peak = Math.max(1, Arrays.stream(all).max().orElse(0));
        long step = TimeAxis.roundUp(peak / 5);
        int lines = (int) Math.ceil(peak / step);
        openPlot("Throughput in operations per second", List.of("ok", "failed", "unknown"));
        for (int i = 0; i <= lines; i++) {
            gridLine(i / (double) lines, count(i * step));
        }
        double top = (double) step * lines;
        area("unknown", all, top);
        area("failed", withFailed, top);
        area("ok", ok, top);
        svg.add("</svg>\n");
    }

    private void area(String style, double[] values, double top) {
        svg.add("<path class='{}' d='M{} {}", style, TimeAxis.LEFT, PLOT_BOTTOM);
        for (double value : values) {
            svg.add("V{}h{}", y(value / top), TimeAxis.WIDTH / values.length);
        }
        svg.add("V{}z'/>", PLOT_BOTTOM);
    }

    private void latency(List<Samples.Bucket> buckets) {
        double[] median = logLatencies(buckets, 50);
        double[] max = logLatencies(buckets, 100);
        int low = (int) Arrays.stream(median).filter(Double::isFinite).min().orElse(6);
        double highest = Arrays.stream(max).filter(Double::isFinite).max().orElse(9);
        int decades = Math.max(1, (int) Math.ceil(highest) - low);
        openPlot("Latency of successful operations", List.of("median", "p99", "max"));
        for (int i = 0; i <= decades; i++) {
            gridLine(i / (double) decades, duration(Math.pow(10, low + i)));
        }
        line("max", max, low, decades);
        line("p99", logLatencies(buckets, 99), low, decades);
        line("median", median, low, decades);
        svg.add("</svg>\n");
    }

    private static double[] logLatencies(List<Samples.Bucket> buckets, int percentile) {
        return buckets.stream()
                .mapToDouble(each -> Math.log10(Math.max(1_000, each.latencyNanos(percentile))))
                .toArray();
    }

    /** Leaves a gap where no operation succeeded. */
    private void line(String style, double[] values, int low, int range) {
        int width = TimeAxis.WIDTH / values.length;
        svg.add("<path class='line {}' d='", style);
        for (int i = 0; i < values.length; i++) {
            if (!Double.isNaN(values[i])) {
                boolean starts = i == 0 || Double.isNaN(values[i - 1]);
                svg.add(
                        starts ? "M{} {}h.1" : "L{} {}",
                        TimeAxis.LEFT + i * width + width / 2,
                        y((values[i] - low) / range));
            }
        }
        svg.add("'/>");
    }

    private void lanes(String title, String style, List<Span> spans) {
        if (spans.isEmpty()) {
            return;
        }
        List<String> lanes = spans.stream().map(Span::lane).distinct().sorted().toList();
        open(title, PLOT_TOP + lanes.size() * LANE_HEIGHT);
        for (int i = 0; i < lanes.size(); i++) {
            rule(PLOT_TOP + i * LANE_HEIGHT + LANE_HEIGHT / 2, Markup.abbreviate(lanes.get(i), 24));
        }
        for (Span span : spans) {
            svg.add(
                    "<rect class='{}' x='{}' y='{}' width='{}' height='10'><title>{}</title></rect>",
                    style,
                    axis.x(span.startNanos()),
                    PLOT_TOP + lanes.indexOf(span.lane()) * LANE_HEIGHT + 3,
                    axis.width(span.startNanos(), span.endNanos()),
                    span.tooltip());
        }
        svg.add("</svg>\n");
    }

    private void open(String title, int bottom) {
        svg.add("<svg viewBox='0 0 1090 {}' role='img' aria-label='{}'>", bottom + 27, title);
        svg.add("<text class='heading' x='{}' y='20'>{}</text>", TimeAxis.LEFT, title);
        axis.draw(svg, PLOT_TOP, bottom);
    }

    private void openPlot(String title, List<String> series) {
        open(title, PLOT_BOTTOM);
        svg.add("<text class='end' x='{}' y='20'>", TimeAxis.LEFT + TimeAxis.WIDTH);
        series.forEach(name -> svg.add("<tspan class='{}' dx='14'>■</tspan> {}", name, name));
        if (faults.isEmpty() || faults.size() > MAX_SHADED_FAULTS) {
            svg.add("</text>");
            return;
        }
        svg.add("<tspan class='shade' dx='14'>■</tspan> fault</text><path class='shade' d='");
        for (Span fault : faults) {
            double x = axis.x(fault.startNanos());
            svg.add(
                    "M{} {}h{}V{}H{}z",
                    x,
                    PLOT_TOP,
                    axis.width(fault.startNanos(), fault.endNanos()),
                    PLOT_BOTTOM,
                    x);
        }
        svg.add("'/>");
    }

    private void gridLine(double fraction, String label) {
        rule(y(fraction), label);
    }

    private void rule(int y, String label) {
        svg.add("<path class='grid' d='M{} {}h{}'/>", TimeAxis.LEFT, y, TimeAxis.WIDTH);
        svg.add("<text class='end' x='{}' y='{}'>{}</text>", TimeAxis.LEFT - 8, y + 4, label);
    }

    /** Rounds upwards, so that a small value differs from zero. */
    private static int y(double fraction) {
        return PLOT_BOTTOM - (int) Math.ceil(fraction * PLOT_HEIGHT);
    }
}
