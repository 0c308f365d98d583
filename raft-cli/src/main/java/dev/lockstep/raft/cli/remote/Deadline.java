package dev.lockstep.raft.cli.remote;

import java.time.Duration;

/** Paces and limits a polling loop. */
public final class Deadline {
    private static final long MAX_PAUSE_MILLIS = 400;

    private final long startNanos = System.nanoTime();
    private final Duration limit;
    private long pauseMillis = 25;
    private long maxPauseMillis = MAX_PAUSE_MILLIS;

    Deadline(Duration limit) {
        this.limit = limit;
    }

    /** Replaces the growing pause with a fixed one. */
    public void pauseFor(long millis) {
        pauseMillis = millis;
        maxPauseMillis = millis;
    }

    /** Waits before the next attempt, or returns false if the time is up. */
    public boolean pause() {
        long leftMillis = limit.minusNanos(System.nanoTime() - startNanos).toMillis();
        if (leftMillis <= 0) {
            return false;
        }
        try {
            Thread.sleep(Math.min(pauseMillis, leftMillis));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
        pauseMillis = Math.min(2 * pauseMillis, maxPauseMillis);
        return true;
    }
}
