package dev.lockstep.raft.testkit.report;

import static dev.lockstep.raft.testkit.report.Markup.count;
import static dev.lockstep.raft.testkit.report.Markup.duration;
import static dev.lockstep.raft.testkit.report.Markup.instant;

import dev.lockstep.raft.testkit.check.Operation.Outcome;
import dev.lockstep.raft.testkit.report.RunReport.Check;
import dev.lockstep.raft.testkit.report.RunReport.Fault;
import dev.lockstep.raft.testkit.report.RunReport.LeaderChange;
import dev.lockstep.raft.testkit.report.RunReport.Result;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Lays out the sections of a report. An instance renders one page. */
final class ReportPage {
    private static final long MAX_UNDIVIDED_NANOS = 360_000_000_000L;
    private static final int MAX_EXPLANATION_LENGTH = 20_000;

    private final Markup html = new Markup();
    private final Samples samples;
    private final TimeAxis run;
    private final List<Outages.Gap> gaps;
    private final List<RunChart.Span> leaders;
    private final List<RunChart.Span> faults;

    ReportPage(Samples samples, List<Fault> faults, List<LeaderChange> leaders, long endNanos) {
        this.samples = samples;
        this.run = new TimeAxis(0, endNanos);
        this.gaps = Outages.perFault(faults, samples);
        this.leaders = leaderSpans(leaders, endNanos);
        this.faults =
                faults.stream()
                        .map(
                                each ->
                                        span(
                                                each.kind(),
                                                each.description(),
                                                each.startNanos(),
                                                each.endNanos()))
                        .toList();
    }

    private static List<RunChart.Span> leaderSpans(List<LeaderChange> changes, long endNanos) {
        List<LeaderChange> sorted = new ArrayList<>(changes);
        sorted.add(new LeaderChange(endNanos, null));
        sorted.sort(Comparator.comparingLong(LeaderChange::atNanos));
        List<RunChart.Span> spans = new ArrayList<>();
        LeaderChange current = sorted.get(0);
        for (LeaderChange next : sorted) {
            String node = current.node();
            if (!Objects.equals(node, next.node())) {
                if (node != null) {
                    spans.add(span(node, node, current.atNanos(), next.atNanos()));
                }
                current = next;
            }
        }
        return spans;
    }

    private static RunChart.Span span(String lane, String text, long startNanos, long endNanos) {
        String tooltip = instant(startNanos, 1) + " to " + instant(endNanos, 1) + ": " + text;
        return new RunChart.Span(lane, tooltip, startNanos, endNanos);
    }

    String render(String title, Result result, Map<String, String> details, List<Check> checks) {
        html.add(
                """
                <!DOCTYPE html>
                <html lang='en'><head><meta charset='utf-8'>
                <meta http-equiv='Content-Security-Policy' content="default-src 'none'; style-src 'unsafe-inline'">
                <meta name='viewport' content='width=device-width, initial-scale=1'>
                <title>{}: {}</title>
                """,
                result,
                title);
        html.add("<style>").add(Stylesheet.CSS).add("</style></head><body>\n");
        html.add("<h1><span class='badge {}'>{}</span> {}</h1><dl>", result, result, title);
        details.forEach((name, value) -> html.add("<div><dt>{}<dd>{}</div>", name, value));
        html.add("</dl>\n");
        if (samples.size() > 0) {
            totals();
        }
        checks(checks);
        if (samples.size() + faults.size() + leaders.size() > 0) {
            charts();
        }
        if (!gaps.isEmpty()) {
            outages();
            schedule();
        }
        return html.add("</body></html>\n").toString();
    }

    private void totals() {
        Samples.Bucket all = samples.buckets(0, run.toNanos(), 1).get(0);
        String tile = "<div class='card'><b>{}</b>{}</div>";
        html.add("<div class='totals'>")
                .add(tile, duration((double) run.toNanos()), "duration")
                .add(tile, count(all.total(Outcome.OK)), "operations ok")
                .add(tile, count(all.total(Outcome.FAILED)), "failed")
                .add(tile, count(all.total(Outcome.UNKNOWN)), "unknown")
                .add(tile, duration(all.latencyNanos(50)), "median latency")
                .add(tile, duration(all.latencyNanos(99)), "p99 latency")
                .add(tile, count(faults.size()), "faults")
                .add("</div>\n");
    }

    private void checks(List<Check> checks) {
        html.add("<h2>Checks</h2><div class='card'>");
        if (checks.isEmpty()) {
            html.add("No checks ran.");
        }
        for (Check check :
                checks.stream().sorted(Comparator.comparing(Check::result).reversed()).toList()) {
            html.add(
                    "<div class='check'><span class='badge {}'>{}</span> <b>{}</b> ",
                    check.result(),
                    check.result(),
                    check.name());
            if (!check.explanation().isBlank()) {
                html.add(
                        check.result() == Result.PASSED
                                ? "<span class='note'>{}</span>"
                                : "<pre>{}</pre>",
                        Markup.abbreviate(
                                check.explanation().replace("\r\n", "\n"), MAX_EXPLANATION_LENGTH));
            }
            if (!check.involved().isEmpty()) {
                ViolationTimeline.draw(html, check.involved());
            }
            html.add("</div>\n");
        }
        html.add("</div>");
    }

    private void charts() {
        html.add("<h2>Over time <span class='note'>minutes:seconds</span></h2>");
        new RunChart(html, run, leaders, faults).draw(samples);
        if (run.nanos() <= MAX_UNDIVIDED_NANOS) {
            return;
        }
        long step = run.step(14);
        long parts = Math.round(run.nanos() / (double) step);
        html.add("<div class='zoom'><span class='note'>Zoom in at</span>");
        for (long i = 0; i < parts; i++) {
            TimeAxis part = new TimeAxis(i * step, i == parts - 1 ? run.toNanos() : (i + 1) * step);
            html.add("<details><summary>{}</summary>", instant(part.fromNanos(), 0));
            new RunChart(html, part, leaders, faults).draw(samples);
            html.add("</details>");
        }
        html.add("</div>");
    }

    private void outages() {
        html.add(
                """
                <h2>Longest outage per fault</h2><div class='card'><table>
                <tr><th>Fault<th class='number'>Injected<th class='number'>Median outage
                <th class='number'>Longest outage<th class='number'>At<th class='bars'>
                """);
        List<Outage> outages = Outages.byKind(gaps);
        long longest = Math.max(1, outages.get(0).longest().toNanos());
        for (Outage outage : outages) {
            html.add("<tr><td>{}", outage.kind());
            numbers(
                    count(outage.faults()),
                    duration(outage.median()),
                    duration(outage.longest()),
                    instant(outage.longestAt().toNanos(), 1));
            html.add(
                    "<td><div class='bar fault' style='width:{}%'></div>\n",
                    100.0 * outage.longest().toNanos() / longest);
        }
        html.add(
                """
                </table><p class='note'>A fault's outage is the longest interval in which no operation succeeded,
                during the fault or the recovery from it. Overlapping faults share their outages.</p></div>
                """);
    }

    private void schedule() {
        html.add(
                """
                <details><summary>All faults in order</summary><div class='card'><table>
                <tr><th>Fault<th>Description<th class='number'>Start<th class='number'>Duration<th class='number'>Outage
                """);
        for (Outages.Gap gap : gaps) {
            Fault fault = gap.fault();
            html.add("\n<tr><td>{}<td>{}", fault.kind(), fault.description());
            numbers(
                    instant(fault.startNanos(), 3),
                    duration((double) (fault.endNanos() - fault.startNanos())),
                    duration((double) gap.nanos()));
        }
        html.add("</table></div></details>\n");
    }

    private void numbers(String... cells) {
        for (String cell : cells) {
            html.add("<td class='number'>{}", cell);
        }
    }
}
