package dev.lockstep.raft.runtime;

import dev.lockstep.raft.spi.Clock;
import java.util.function.LongSupplier;

/** Stands still until a test moves it. */
public record SuppliedClock(LongSupplier nanos) implements Clock {
    @Override
    public long nanoTime() {
        return nanos.getAsLong();
    }

    @Override
    public long wallMillis() {
        return 0;
    }
}
