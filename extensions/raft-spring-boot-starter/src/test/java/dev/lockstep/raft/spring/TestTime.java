package dev.lockstep.raft.spring;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.ClockProvider;

/** Stands for the log time, which a test moves forward together with ShedLock's clock. */
final class TestTime implements AutoCloseable {
    private volatile Duration skipped = Duration.ZERO;

    /** Moves both clocks so that, in total, this much time was skipped. */
    void skipTo(Duration total) {
        skipped = total;
        skewShedLock(Duration.ZERO);
    }

    /** Sets how far ShedLock's clock is ahead. */
    void skewShedLock(Duration skew) {
        ClockProvider.setClock(Clock.offset(Clock.systemUTC(), skipped.plus(skew)));
    }

    Instant now() {
        return Instant.now().plus(skipped);
    }

    @Override
    public void close() {
        ClockProvider.setClock(Clock.systemUTC());
    }
}
