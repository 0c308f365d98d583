package dev.lockstep.raft.runtime.monitor;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes the log syncs of the ten minutes up to the latest one. An idle node keeps its figures,
 * so they are known without a test write. Thread-safe.
 */
public final class SyncHistory {
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int MINUTES = 10;

    /** The durations of log syncs, the last of which ended {@code ageMillis} ago. */
    public record Summary(long count, double meanMillis, double maxMillis, long ageMillis) {}

    private static final class Minute {
        long startNanos;
        long count;
        long totalNanos;
        long maxNanos;
    }

    private final Deque<Minute> minutes = new ArrayDeque<>();
    private long lastNanos;

    public synchronized void record(long nowNanos, long tookNanos) {
        Minute minute = minutes.peekLast();
        if (minute == null || nowNanos - minute.startNanos >= MINUTE_NANOS) {
            minutes.removeIf(old -> nowNanos - old.startNanos >= MINUTES * MINUTE_NANOS);
            minute = new Minute();
            minute.startNanos = nowNanos;
            minutes.add(minute);
        }
        minute.count++;
        minute.totalNanos += tookNanos;
        minute.maxNanos = Math.max(minute.maxNanos, tookNanos);
        lastNanos = nowNanos;
    }

    public synchronized @Nullable Summary summary(long nowNanos) {
        long count = 0;
        long totalNanos = 0;
        long maxNanos = 0;
        for (Minute minute : minutes) {
            count += minute.count;
            totalNanos += minute.totalNanos;
            maxNanos = Math.max(maxNanos, minute.maxNanos);
        }
        return count == 0
                ? null
                : new Summary(
                        count,
                        totalNanos / 1e6 / count,
                        maxNanos / 1e6,
                        Math.max(0, nowNanos - lastNanos) / 1_000_000);
    }
}
