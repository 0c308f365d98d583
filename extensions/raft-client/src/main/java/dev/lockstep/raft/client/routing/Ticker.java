package dev.lockstep.raft.client.routing;

import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/** Drives a client's timers: often after a failure, rarely otherwise. Confined to the loop. */
final class Ticker {
    private static final long FAST_MILLIS = 20;
    private static final long SLOW_MILLIS = 160;
    private static final int FAST_TICKS = 50;
    private static final int TICKS_PER_TIMEOUT = 32;

    private final BiConsumer<Long, Runnable> scheduler;
    private final LongConsumer tick;
    private long slowMillis = SLOW_MILLIS;
    private int fastTicksLeft;
    private long generation;

    /**
     * Creates a ticker that starts with the first {@link #speedUp}.
     *
     * @param scheduler runs a task after a delay in nanoseconds
     * @param tick receives the nominal elapsed milliseconds, which leave out process pauses
     */
    Ticker(BiConsumer<Long, Runnable> scheduler, LongConsumer tick) {
        this.scheduler = scheduler;
        this.tick = tick;
    }

    /** Keeps later intervals short in relation to a timeout. */
    void fitTimeout(long timeoutMillis) {
        slowMillis = Math.max(FAST_MILLIS, Math.min(slowMillis, timeoutMillis / TICKS_PER_TIMEOUT));
    }

    /** Ticks at the fast rate for the next second. */
    void speedUp() {
        if (fastTicksLeft == 0) {
            schedule(FAST_MILLIS);
        }
        fastTicksLeft = FAST_TICKS;
    }

    private void schedule(long millis) {
        long scheduled = ++generation;
        scheduler.accept(
                TimeUnit.MILLISECONDS.toNanos(millis),
                () -> {
                    if (scheduled == generation) {
                        fastTicksLeft = Math.max(0, fastTicksLeft - 1);
                        schedule(fastTicksLeft > 0 ? FAST_MILLIS : slowMillis);
                        tick.accept(millis);
                    }
                });
    }
}
