package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.spi.Clock;

/**
 * Decides when a replica's waiting proposals and reads are passed on: while a leader is known, and
 * not right after it has refused one. Confined to the core loop.
 */
final class OfferPause {
    private final CoreDriver driver;
    private final Clock clock;
    private long untilNanos;

    OfferPause(CoreDriver driver, Clock clock) {
        this.driver = driver;
        this.clock = clock;
    }

    /** Pauses after a refusal, or the request would bounce until a new leader is known. */
    void start() {
        untilNanos = clock.nanoTime() + driver.options().heartbeatInterval().toNanos() / 2;
    }

    void end() {
        untilNanos = clock.nanoTime();
    }

    /** Returns the first time from the given one for an offer, or {@code Long.MAX_VALUE}. */
    long nextOfferNanos(long earliestNanos) {
        return driver.announced().leader() == null
                ? Long.MAX_VALUE
                : Math.max(earliestNanos, untilNanos);
    }
}
