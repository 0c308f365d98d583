package dev.lockstep.raft.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Limits the costs that can be measured without timing. */
@Tag("slow")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class FootprintTest {
    @TempDir Path directory;

    @Test
    void aWriteAllocatesAtMost1000BytesOnThreeHosts() throws Exception {
        assertThat(measure("write", 1_000, directory)).isBetween(1L, 1_000L);
    }

    /** Runs of the same code differ by up to 3%, but a larger replica shows in every run. */
    @Test
    void anIdleGroupRetainsAtMost10000BytesPerHost() throws Exception {
        long limit = 10_000;
        long lowest = Long.MAX_VALUE;
        for (int run = 0; run < 3 && lowest > limit; run++) {
            Path fresh = Files.createDirectory(directory.resolve("run" + run));
            lowest = Math.min(lowest, measure("idle", limit, fresh));
        }
        assertThat(lowest).isBetween(1L, limit);
    }

    /** Uses a child JVM, because tests run with assertions and without escape analysis. */
    private static long measure(String measure, long limitBytes, Path directory) throws Exception {
        ChildJvm probe =
                new ChildJvm(
                        directory,
                        // Without the last flag, a full collection may leave dead objects in place.
                        List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:MarkSweepDeadRatio=0"),
                        ChildJvm.ownClassPath(),
                        FootprintProbe.class,
                        directory.toString(),
                        Long.toString(limitBytes));
        try {
            probe.awaitReady();
            probe.sendLine(measure);
            long bytes = probe.receiveWithin(Long.class, Duration.ofMinutes(5));
            System.out.println(measure + ": " + bytes + " bytes");
            return bytes;
        } finally {
            probe.kill();
            System.out.print(Files.readString(directory.resolve("output.log")));
        }
    }
}
