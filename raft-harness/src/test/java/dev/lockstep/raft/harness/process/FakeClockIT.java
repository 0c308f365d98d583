package dev.lockstep.raft.harness.process;

import static org.junit.jupiter.api.Assumptions.abort;

import dev.lockstep.raft.harness.client.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a clock jump moves only the wall clock. */
@Tag("slow")
class FakeClockIT {
    @Test
    void onlyTheWallClockOfAJvmJumps(@TempDir Path directory) throws Exception {
        FakeClock.whyUnavailable().ifPresent(reason -> abort(reason));
        FakeClock clock = new FakeClock(directory.resolve("clock"));
        Map<String, String> environment = new HashMap<>();
        clock.addTo(environment);
        LogFile log = new LogFile(directory.resolve("log"));
        List<String> command =
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Probe.class.getName());
        NodeProcess process = NodeProcess.start(command, environment, log.path());
        try {
            for (long days : new long[] {0, 3, -2}) {
                clock.set(Duration.ofDays(days));
                Await.until(
                        () -> "the probe reports " + log.tail(3),
                        () -> log.contains("offset " + days + ", waited true"));
            }
        } finally {
            process.kill();
            clock.cleanUpAfter(process.pid());
        }
    }

    /**
     * Prints the days between the two clocks, and whether a timed wait blocks instead of spinning.
     */
    static final class Probe {
        private static final long WAIT_NANOS = 20_000_000;

        private Probe() {}

        public static void main(String[] args) {
            long initial = offsetMillis();
            while (true) {
                long startNanos = System.nanoTime();
                LockSupport.parkNanos(WAIT_NANOS);
                boolean waited = System.nanoTime() - startNanos >= WAIT_NANOS;
                System.out.println(
                        "offset "
                                + Math.round((offsetMillis() - initial) / 86.4e6)
                                + ", waited "
                                + waited);
            }
        }

        private static long offsetMillis() {
            return System.currentTimeMillis() - System.nanoTime() / 1_000_000;
        }
    }
}
