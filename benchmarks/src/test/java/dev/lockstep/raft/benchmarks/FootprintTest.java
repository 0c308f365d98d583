package dev.lockstep.raft.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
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
    void anIdleGroupRetainsAtMost8000BytesPerHost() throws Exception {
        assertWithin("idle", 8_000);
    }

    /** Uses a child JVM, because tests run with assertions and without escape analysis. */
    private void assertWithin(String measure, long limitBytes) throws Exception {
        Path log = directory.resolve("output.log");
        Process probe =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx512m",
                                "-XX:+UseSerialGC",
                                // Otherwise a full collection may leave dead objects in place.
                                "-XX:MarkSweepDeadRatio=0",
                                "-cp",
                                System.getProperty("java.class.path"),
                                FootprintProbe.class.getName(),
                                directory.toString(),
                                measure,
                                Long.toString(limitBytes))
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        try {
            int status = probe.waitFor();
            assertThat(status).as("exit status after: %s", Files.readString(log)).isZero();
        } finally {
            probe.destroyForcibly().waitFor();
        }
        long bytes = Long.parseLong(Files.readString(directory.resolve("bytes")));
        System.out.println(measure + ": " + bytes + " bytes");
        assertThat(bytes).as("bytes (%s)", measure).isBetween(1L, limitBytes);
    }
}
