package dev.lockstep.raft.testkit.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.testkit.check.Operation.Outcome;
import dev.lockstep.raft.testkit.report.RunReport.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RunReportTest {
    private final RunReport report = new RunReport("run");

    @Test
    void outageStartsWithTheFaultAndIsEndedOnlyBySuccess() {
        succeedAt(32, 1, 30);
        report.operation(Outcome.FAILED, 0, 15)
                .operation(Outcome.UNKNOWN, 0, 20)
                .fault("kill", "", 10, 20);

        assertThat(report.outages()).containsExactly(outage("kill", 1, 20, 20, 10));
    }

    @Test
    void outageIncludesRecoveryButNotTheNextFault() {
        succeedAt(11, 11, 12, 19, 90);
        report.fault("kill", "", 20, 30).fault("transfer", "", 10, 10);

        assertThat(report.outages())
                .containsExactly(outage("kill", 1, 70, 70, 20), outage("transfer", 1, 7, 7, 12));
    }

    @Test
    void unfinishedOutageCountsPastLaterFaultsToTheEndOfTheRun() {
        report.fault("kill", "", 10, 20)
                .fault("kill", "", 30, 50)
                .fault("kill", "", 40, 45)
                .operation(Outcome.FAILED, 99, 100);

        assertThat(report.outages()).containsExactly(outage("kill", 3, 70, 90, 10));
    }

    @Test
    void timeAfterTheClientsStoppedIsNoOutage() {
        succeedAt(12, 13);
        report.fault("kill", "", 10, 50).leader(90, "n1");

        assertThat(report.outages()).containsExactly(outage("kill", 1, 2, 2, 10));
    }

    @Test
    void resultIsTheMostSevereOfAllChecks() {
        assertThat(report.result()).isEqualTo(Result.UNDECIDED);
        assertThat(report.check("a", Result.PASSED, "").result()).isEqualTo(Result.PASSED);
        assertThat(report.check("b", Result.UNDECIDED, "").result()).isEqualTo(Result.UNDECIDED);
        assertThat(report.check("c", Result.FAILED, "").toHtml()).contains("<title>FAILED: run<");
    }

    @Test
    void latencyCountsOnlySuccesses() {
        LongStream.rangeClosed(1, 100).forEach(i -> succeedAt(i * SampleReports.MILLI));
        report.operation(Outcome.UNKNOWN, 0, SampleReports.SECOND);

        assertThat(report.toHtml()).contains(">50 ms</b>median", ">99 ms</b>p99", ">1</b>unknown");
    }

    @Test
    void mergesObservationsOfOneLeader() {
        long second = SampleReports.SECOND;
        report.leader(2 * second, "n2")
                .leader(0, "n1")
                .leader(second, "n1")
                .leader(61 * second, "n2");

        assertThat(report.toHtml()).contains("0:00.0 to 0:02.0: n1", "0:02.0 to 1:01.0: n2");
    }

    @Test
    void rendersRunsWithoutDurationOrSuccess() {
        assertThat(report.toHtml()).contains("No checks ran");
        assertThat(report.operation(Outcome.FAILED, 0, 0).fault("kill", "", 0, 0).toHtml())
                .contains("<svg")
                .doesNotContain("NaN", "Infinity");
    }

    @Test
    void escapesAllText(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("new/report.html");
        SampleReports.withTextEverywhere(SampleReports.MARKUP + (char) 0 + (char) 0xd800)
                .writeHtml(file);

        assertThat(Files.readString(file))
                .doesNotContain("<i ", "'\"></", "&lt;")
                .contains("&#38;lt;{}\\u0000\\ud800");
    }

    @Test
    void boundsTheTimelineAndKeepsTheOffendingOperation() {
        String value = "x".repeat(50_000);
        var involved =
                Stream.iterate(500, i -> i - 1)
                        .limit(500)
                        .map(i -> SampleReports.operation("get " + i, value, i, 501))
                        .toList();

        assertThat(report.check("a", Result.FAILED, value, involved).toHtml())
                .contains("Showing 60 of 500", "'culprit'><td>500<")
                .hasSizeLessThan(60_000);
    }

    @Test
    void rejectsInvalidTimes() {
        assertThatThrownBy(() -> report.leader(-1, "n1"))
                .hasMessageContaining("since the start of the run");
        assertThatThrownBy(() -> report.fault("kill", "", 2, 1))
                .hasMessageContaining("from 2 to 1");
    }

    private void succeedAt(long... times) {
        Arrays.stream(times).forEach(time -> report.operation(Outcome.OK, 0, time));
    }

    private static Outage outage(String kind, int faults, long median, long longest, long at) {
        return new Outage(
                kind,
                faults,
                Duration.ofNanos(median),
                Duration.ofNanos(longest),
                Duration.ofNanos(at));
    }
}
