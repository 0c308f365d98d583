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
        assertWithin("write", 1_000);
    }

    @Test
    void anIdleGroupRetainsAtMost10000BytesPerHost() throws Exception {
        assertWithin("idle", 10_000);
    }

    /** Uses a child JVM, because tests run with assertions and without escape analysis. */
    private void assertWithin(String measure, long limitBytes) throws Exception {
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
            assertThat(bytes).as("bytes (%s)", measure).isBetween(1L, limitBytes);
        } finally {
            probe.kill();
            System.out.print(Files.readString(directory.resolve("output.log")));
        }
    }
}
