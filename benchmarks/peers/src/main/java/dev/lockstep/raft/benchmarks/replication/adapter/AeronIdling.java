package dev.lockstep.raft.benchmarks.replication.adapter;

import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;

/**
 * Parks an idle Aeron thread, since spinning would starve the other nodes on a small machine. It
 * parks much longer while another system is measured.
 */
final class AeronIdling implements IdleStrategy {
    private static final long MAX_PARK_NANOS = 50_000;
    private static final long RESTING_PARK_NANOS = 25_000_000;

    private final IdleStrategy backoff = new BackoffIdleStrategy(1, 1, 1_000, MAX_PARK_NANOS);
    private final BooleanSupplier resting;

    AeronIdling(BooleanSupplier resting) {
        this.resting = resting;
    }

    @Override
    public void idle(int workCount) {
        if (workCount > 0) {
            reset();
        } else {
            idle();
        }
    }

    @Override
    public void idle() {
        if (resting.getAsBoolean()) {
            LockSupport.parkNanos(RESTING_PARK_NANOS);
        } else {
            backoff.idle();
        }
    }

    @Override
    public void reset() {
        backoff.reset();
    }
}
