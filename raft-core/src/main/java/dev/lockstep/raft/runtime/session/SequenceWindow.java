package dev.lockstep.raft.runtime.session;

import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Issues consecutive sequence numbers from 1, and tracks which are still in flight. Thread-safe and
 * lock-free.
 */
public final class SequenceWindow {
    private final AtomicLong lowest = new AtomicLong(1);
    private final AtomicLong last = new AtomicLong();

    /** The numbers that were removed while a lower one was in flight. */
    private final Set<Long> removed = new ConcurrentSkipListSet<>();

    public boolean isEmpty() {
        return lowest() > last.get();
    }

    /** Returns the lowest number in flight, or the next number if there is none. */
    public long lowest() {
        return lowest.get();
    }

    /** Issues the next number, or returns 0 if the window would then span more than the limit. */
    public long next(long limit) {
        long previous;
        do {
            previous = last.get();
            if (previous + 1 - lowest() >= limit) {
                return 0;
            }
        } while (!last.compareAndSet(previous, previous + 1));
        return previous + 1;
    }

    /** Removes a number that was issued, and returns false if it has been removed before. */
    public boolean remove(long sequence) {
        if (!lowest.compareAndSet(sequence, sequence + 1)
                && (sequence < lowest() || !removed.add(sequence))) {
            return false;
        }
        for (long next = lowest(); removed.contains(next); next = lowest()) {
            lowest.compareAndSet(next, next + 1);
            removed.remove(next);
        }
        return true;
    }
}
