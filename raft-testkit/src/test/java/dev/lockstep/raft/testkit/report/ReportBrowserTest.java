package dev.lockstep.raft.testkit.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ReportBrowserTest {
    /** Measures the reports, each in a frame, and replaces the page with the results. */
    private static final String PROBE =
            """
            <!DOCTYPE html><meta charset='utf-8'><script>
            const box = element => element.getBoundingClientRect();
            const outside = (a, b) => a.left < b.left || a.right > b.right || a.top < b.top || a.bottom > b.bottom;
            const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
            onload = () => {
              const lines = [];
              for (const frame of document.querySelectorAll('iframe')) {
                const page = frame.contentDocument;
                const all = (selector, root = page) => [...root.querySelectorAll(selector)];
                const say = (name, value) => lines.push(`${frame.name} ${name}: ${value}`);
                all('details').forEach(each => each.open = true);
                say('verdict', all('h1 .badge')[0].innerText);
                say('foreign elements', all('i, script, [src], [href]').length);
                say('overflows', page.documentElement.scrollWidth > frame.clientWidth);
                say('clipped', all('svg > *').filter(e => outside(box(e), box(e.parentNode))).length);
                say('colliding labels', all('svg').map(svg => all('text', svg).map(box))
                    .flatMap(boxes => boxes.filter(a => boxes.some(b => a != b && overlap(a, b)))).length);
                say('curves', all('path.ok, path.line').filter(e => box(e).width > 600).length);
                say('faults', all('body > .card rect.fault').filter(e => box(e).width > 1).length);
                for (const row of all('.culprit')) {
                  const bar = box(all('.bar', row)[0]);
                  say('culprit', btoa(row.cells[1].innerText));
                  say('earlier bars', all('.timeline .bar').filter(e => box(e).right < bar.left).length);
                }
              }
              document.documentElement.textContent = ['', ...lines, ''].join('\\n');
            };
            </script>
            """;

    @Test
    void reportsAreSmallAndLegible(@TempDir Path directory) throws Exception {
        Optional<Path> browser = Chromium.find();
        if (browser.isEmpty() && System.getenv("REQUIRE_BROWSER") == null) {
            System.out.println(
                    "Skipping the report's browser test: install Chromium or set CHROME_BIN");
            Assumptions.abort("no browser");
        }
        assertThat(browser).as("Chromium, which REQUIRE_BROWSER requires").isPresent();
        Map<String, String> reports =
                Map.of(
                        "hour",
                        SampleReports.run(3_600).toHtml(),
                        "short",
                        SampleReports.staleRead().toHtml(),
                        "markup",
                        SampleReports.withTextEverywhere(SampleReports.MARKUP).toHtml());
        Markup page = new Markup().add(PROBE);
        reports.forEach(
                (name, html) ->
                        page.add(
                                "<iframe name='{}' width='1200' srcdoc='{}'></iframe>",
                                name,
                                html));
        Path file = Files.writeString(directory.resolve("page.html"), page.toString());

        List<String> seen = Chromium.load(browser.orElseThrow(), file).lines().toList();

        assertThat(reports.get("hour").length()).isLessThan(600_000);
        for (String name : reports.keySet()) {
            assertThat(seen)
                    .contains(
                            name + " foreign elements: 0",
                            name + " overflows: false",
                            name + " clipped: 0",
                            name + " colliding labels: 0");
        }
        assertThat(seen)
                .contains("hour verdict: PASSED", "hour faults: 400", "hour curves: " + 4 * 13)
                .contains("short verdict: FAILED", "short curves: 4", "short earlier bars: 2")
                .contains(
                        "short culprit: " + base64("get k"),
                        "markup culprit: " + base64(SampleReports.MARKUP));
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
