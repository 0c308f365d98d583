package dev.lockstep.raft.benchmarks.services;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MeasurementTest {
    @Test
    void garbageNeverCountsAsLiveHeap() {
        AtomicLong live = new AtomicLong(80);
        LiveHeap heap = new LiveHeap(live::get, 100);
        heap.afterYoungCollection(500);
        assertThat(heap.peakBytes()).isEqualTo(100);
        live.set(120);
        heap.afterYoungCollection(500);
        assertThat(heap.peakBytes()).isEqualTo(120);
    }

    @Test
    void heapNearItsPeakForcesNoCollection() {
        AtomicLong collections = new AtomicLong();
        new LiveHeap(collections::incrementAndGet, 100).afterYoungCollection(104);
        assertThat(collections).hasValue(0);
    }

    @Test
    void sentBytesDoNotCountEvenAfterTheirThreadHasEnded(@TempDir Path process) throws IOException {
        Files.writeString(process.resolve("io"), "rchar: 7\nwchar: 1000\n");
        for (String name : List.of("lockstep-net-n1", "lockstep-client", "rocksdb")) {
            Path thread = Files.createDirectories(process.resolve("task").resolve(name));
            Files.writeString(thread.resolve("comm"), name);
            Files.writeString(thread.resolve("io"), "rchar: 7\nwchar: 100\n");
        }
        FileWrites writes = new FileWrites(process);
        assertThat(writes.bytes()).isEqualTo(800);
        Files.delete(process.resolve("task/lockstep-net-n1/io"));
        assertThat(writes.bytes()).isEqualTo(800);
    }

    @Test
    void totalsAddUpAcrossProcessesButPeaksDoNot() {
        Usage first = new Usage(1, 2, 3, 7, 40, 5, 60);
        Usage second = new Usage(10, 20, 30, 70, 4, 50, 6);
        assertThat(first.plus(second)).isEqualTo(new Usage(11, 22, 33, 77, 40, 50, 60));
        assertThat(second.since(first)).isEqualTo(new Usage(9, 18, 27, 63, 4, 50, 6));
    }

    @Test
    void failedCallIsCountedAndEndsItsTask() {
        Calls calls = new Calls();
        calls.runTask(
                () -> {
                    calls.makeBlocking(1, () -> "done");
                    calls.make(10, () -> CompletableFuture.failedFuture(new IOException()));
                    calls.makeBlocking(100, () -> "not reached");
                });
        assertThat(calls.totals())
                .extracting("calls", "failed", "commandBytes")
                .containsExactly(2L, 1L, 1L);
        assertThat(Trial.verify(calls.totals(), "a", List.of("a", "a"))).contains("calls failed");
    }

    @Test
    void everyReplicaAndEveryTaskMustBeCorrect() {
        Calls calls = new Calls();
        assertThat(Trial.verify(calls.totals(), "a", List.of("a", "a"))).isNull();
        assertThat(Trial.verify(calls.totals(), "a", List.of("a", "b"))).contains("differ");
        assertThat(Trial.verify(calls.totals(), "a", List.of("b", "b"))).contains("found b");
        calls.runTask(
                () -> {
                    throw new IllegalStateException("closed");
                });
        assertThat(Trial.verify(calls.totals(), "a", List.of("a", "a"))).contains("closed");
    }

    @Test
    void logsYieldDistinctWarningsAndExhaustedHosts() {
        var logs =
                Map.of(
                        "n1",
                                List.of(
                                        "10:00:00.001 WARN Host n1 stalled for 1.5 s",
                                        "\tat Host.run",
                                        "10:00:00.002 ERROR Log failed"),
                        "n2",
                                List.of(
                                        "10:00:07.000 WARN Host n2 stalled for 12 s",
                                        "Terminating due to java.lang.OutOfMemoryError: Java heap space"));
        assertThat(Logs.warnings(logs))
                .isEqualTo(Map.of("WARN Host n# stalled for # s", 2, "ERROR Log failed", 1));
        assertThat(Logs.outOfMemory(logs)).contains("OutOfMemoryError on n2");
    }

    @Test
    void onlyCompleteTrialsHaveRatios() {
        Map<String, Result> results = new LinkedHashMap<>();
        results.put(
                "current",
                new Result(
                        true, null, Map.of(Figure.WRITTEN, 6.0, Figure.WARNINGS, 1.0), Map.of()));
        results.put(
                "a",
                new Result(
                        true, null, Map.of(Figure.WRITTEN, 2.0, Figure.WARNINGS, 0.0), Map.of()));
        results.put("b", new Result(false, "n1 halted", Map.of(Figure.WRITTEN, 1.0), Map.of()));
        assertThat(Report.of("queue", results))
                .contains(
                        "| current | a | b (ended early) | current / a | current / b |",
                        "commands | 6.00 | 2.00 | 1.00 | 3.00 | - |",
                        "| Warnings | 1 | 0 | - | new | - |",
                        "- b: FAILED: n1 halted");
    }
}
