package dev.lockstep.raft.harness.memory;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs hosts with default options in heaps of 128 MiB, which finds memory that the budget does not
 * count. A failed run keeps its directory, with the logs and any heap dump.
 *
 * <p>A seed draws the G1 or serial collector, 1 to 1,000 groups, and commands and results of 16
 * bytes to 1 MiB. A client in each process and a remote one send without waiting. No host may run
 * out of memory or halt, and every group must make progress afterwards.
 */
@Tag("long")
class SmallHeapTest {
    private static final Duration PHASE_TIME =
            Duration.ofSeconds(Long.getLong("lockstep.heap.seconds", 2));

    /** Parses a list of seeds and ranges, such as {@code 3,10-20}. */
    static LongStream seeds() {
        return Arrays.stream(System.getProperty("lockstep.heap.seeds", "8").split(",", -1))
                .map(range -> range.split("-", -1))
                .flatMapToLong(
                        ends ->
                                LongStream.rangeClosed(
                                        Long.parseLong(ends[0]),
                                        Long.parseLong(ends[ends.length - 1])));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void hostsSurviveOverloadAndRestartInTheSameHeap(
            long seed, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        HeapPlan plan = HeapPlan.of(seed);
        System.out.println(plan);
        new SmallHeapRun(plan, directory, PHASE_TIME).run();
    }
}
