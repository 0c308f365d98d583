package dev.lockstep.raft.transport.netty.platform;

import java.time.Duration;

/** Limits the rate of a log message that could repeat indefinitely. Not thread-safe. */
public final class LogThrottle {
    private static final long INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

    private boolean logged;
    private long loggedNanos;

    /** Returns true on the first call, and then at most once every ten seconds. */
    public boolean tryAcquire() {
        long now = System.nanoTime();
        if (logged && now - loggedNanos < INTERVAL_NANOS) {
            return false;
        }
        logged = true;
        loggedNanos = now;
        return true;
    }
}
