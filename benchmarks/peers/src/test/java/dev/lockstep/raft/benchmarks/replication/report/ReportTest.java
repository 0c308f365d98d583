package dev.lockstep.raft.benchmarks.replication.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportTest {
    private static final Scenario WRITE = Scenario.SINGLE_WRITE;

    @TempDir Path directory;

    @Test
    void comparesMediansWithTheBestPeerOfEachMetricAndWithTheFloor() throws IOException {
        Report report = new Report(directory, Map.of(), line -> {});
        report.add(Scenario.FLOOR, Report.FLOOR_TOTAL, sample(1, 0.5));
        report.add(WRITE, "lockstep", sample(900, 1));
        report.add(WRITE, "lockstep", sample(100, 1));
        report.add(WRITE, "lockstep", sample(600, 1));
        report.add(WRITE, "jraft", sample(300, 8));
        report.add(WRITE, "ratis", sample(200, 4));

        assertThat(Files.readString(directory.resolve("details.md")))
                .contains("| lockstep | 600 (100 to 900) | 1.00 |")
                .contains("| lockstep / best peer | 2.00 | 0.25 |");
        assertThat(report.markdown())
                .contains("| writes: 1 in flight, 256 B | 600 (2.00×) | 1.00 (0.25×) |")
                .contains("| writes: 1 in flight, 256 B | 600 | 300 | 200 |")
                .contains("/ floor: Lockstep 2.00, SOFAJRaft 16.00, Ratis 8.00");
        assertThat(report.hasFailures()).isFalse();
    }

    @Test
    void everyFormatExplainsMissingSamples() throws Exception {
        Report report = new Report(directory, Map.of(), line -> {});
        report.add(WRITE, "lockstep", sample(900, 1));
        report.add(WRITE, "lockstep", Sample.failed(2, new IOException("a < b & c")));
        report.add(WRITE, "aeron", Sample.notRun(1, "uses UDP"));

        var svg =
                DocumentBuilderFactory.newDefaultInstance()
                        .newDocumentBuilder()
                        .parse(directory.resolve("writes-throughput.svg").toFile());
        assertThat(svg.getDocumentElement().getTextContent()).contains("900 (1 of 2)", "not run");
        for (String text :
                List.of(
                        Files.readString(directory.resolve("results.md")),
                        Files.readString(directory.resolve("results.json")))) {
            assertThat(text).contains("ops/s", "900", "failed: a < b & c", "not run: uses UDP");
        }
        assertThat(report.markdown()).contains("1 of 2 missing").doesNotContain("×");
        assertThat(report.hasFailures()).isTrue();
    }

    @Test
    void aPeerThatDoesLessWorkIsLabelledAndLeftOutOfTheRatio() {
        Report report = new Report(directory, Map.of(), line -> {});
        report.add(WRITE, "lockstep", sample(600, 1));
        report.add(WRITE, "jraft", sample(300, 1));
        report.add(WRITE, "ratis", sample(9_000, 1).notComparable("no quorum"));

        assertThat(report.markdown())
                .contains("600 (2.00×)", "9,000†", "Ratis, writes: not in the ratios: no quorum");
    }

    @Test
    void comparesWithReleasesAndWithWritesAtTheLeader() {
        Report report = new Report(directory, Map.of(), line -> {});
        report.add(WRITE, "lockstep", sample(600, 1));
        report.add(WRITE, "4209f61b", sample(400, 1));
        report.add(WRITE, "jraft", sample(200, 1));
        report.add(new Scenario("follower", WRITE.load()), "lockstep", sample(480, 1));

        assertThat(report.markdown())
                .contains("600 (3.00×)")
                .contains("| writes: 1 in flight, 256 B | 1.50 |")
                .contains("| follower: 1 in flight, 256 B | 0.800 |");
    }

    @Test
    void failuresNameLogsRelativeToTheRun() {
        Report report = new Report(directory, Map.of(), line -> {});
        report.add(WRITE, "ratis", Sample.failed(1, "see " + directory.resolve("output.log")));

        assertThat(report.markdown()).contains("failed: see output.log");
    }

    private static Sample sample(double throughput, double p50) {
        return Sample.measured(1, Map.of(Metric.THROUGHPUT, throughput, Metric.P50, p50));
    }
}
