package check;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;

/** Polls a condition. The timeout only ends a run that has failed. */
final class Await {
    static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final long POLL_NANOS = 50_000_000;

    private Await() {}

    static void until(String description, Callable<Boolean> condition) throws Exception {
        long start = System.nanoTime();
        while (!condition.call()) {
            if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                throw new AssertionError("timed out waiting until " + description);
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
