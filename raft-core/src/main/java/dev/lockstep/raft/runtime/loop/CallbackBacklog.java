package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Charges the callbacks that wait for a thread, with their small results. Their requests are no
 * longer pending, so nothing else stops a caller that keeps sending while that thread is blocked.
 *
 * <p>One callback in about 64 is charged for those before it, so the others need no atomic update
 * and no allocation. Thread-safe.
 */
public final class CallbackBacklog {
    /** The heap that a queued callback retains without its result: futures, tasks and the call. */
    private static final int OVERHEAD_BYTES = 512;

    private static final int STEP_BYTES = 32 << 10;

    /** A backlog below the budget divided by this is not to blame for a shortage of memory. */
    private static final int MINIMUM_DIVISOR = 32;

    private final MemoryBudget.Account account;
    private final MemoryBudget budget;

    /** Not synchronized. A race skews the estimate slightly, and never unbalances the account. */
    private int unchargedBytes;

    public CallbackBacklog(MemoryBudget budget) {
        this.account = budget.account(MemoryUse.RESULTS);
        this.budget = budget;
    }

    /** Like {@link #add}, for a task that runs several callbacks. */
    Runnable addBatch(Runnable callbacks, int count) {
        return add(callbacks, (int) Math.min(1 << 30, (count - 1L) * OVERHEAD_BYTES));
    }

    /** Counts a callback, and returns the task to queue in its place. */
    Runnable add(Runnable callback, int resultBytes) {
        int bytes = unchargedBytes + OVERHEAD_BYTES + resultBytes;
        if (bytes < STEP_BYTES) {
            unchargedBytes = bytes;
            return callback;
        }
        unchargedBytes = 0;
        account.charge(bytes);
        AtomicInteger charged = new AtomicInteger(bytes); // an executor may run and reject a task
        return () -> {
            account.release(charged.getAndSet(0));
            callback.run();
        };
    }

    /**
     * Returns whether the waiting callbacks have used their share, so new calls must be refused.
     */
    public boolean isFull() {
        return account.bytes() > budget.limitBytes() / MINIMUM_DIVISOR && !account.fits(0);
    }
}
