package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.spi.MemoryBudget;
import java.util.ArrayDeque;

/**
 * Admits work in order of arrival while its buffers fit one account. One piece of work is always
 * admitted, because snapshots are what lets a log be compacted and a replica catch up. Thread-safe.
 */
final class MemoryQueue {
    private final MemoryBudget.Account account;
    private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();

    private record Waiter(long bytes, Runnable admitted) {}

    MemoryQueue(MemoryBudget.Account account) {
        this.account = account;
    }

    /** Charges the bytes if they fit and no earlier work waits. */
    synchronized boolean tryAcquire(long bytes) {
        return waiters.isEmpty() && charge(bytes);
    }

    /**
     * Charges the bytes in turn.
     *
     * @param admitted runs under this queue's lock, so it must only hand the work to a loop
     */
    synchronized void acquire(long bytes, Runnable admitted) {
        waiters.addLast(new Waiter(bytes, admitted));
        admit();
    }

    synchronized void release(long bytes) {
        account.release(bytes);
        admit();
    }

    synchronized boolean hasWaiters() {
        return !waiters.isEmpty();
    }

    private void admit() {
        while (!waiters.isEmpty() && charge(waiters.getFirst().bytes())) {
            waiters.removeFirst().admitted().run();
        }
    }

    private boolean charge(long bytes) {
        boolean fits = account.bytes() == 0 || account.fits(bytes);
        if (fits) {
            account.charge(bytes);
        }
        return fits;
    }
}
