package dev.lockstep.raft.harness.nemesis;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** A schedule's source of time, which tests replace. */
interface Ticker {
    Ticker SYSTEM =
            new Ticker() {
                @Override
                public long nanoTime() {
                    return System.nanoTime();
                }

                @Override
                public void sleep(Duration duration) throws InterruptedException {
                    TimeUnit.NANOSECONDS.sleep(duration.toNanos());
                }
            };

    long nanoTime();

    void sleep(Duration duration) throws InterruptedException;
}
