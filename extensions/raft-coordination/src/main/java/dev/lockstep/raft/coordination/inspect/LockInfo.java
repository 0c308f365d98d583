package dev.lockstep.raft.coordination.inspect;

import java.util.List;

/**
 * A lock, read-write lock, semaphore or election that is in use.
 *
 * @param capacity a semaphore's number of permits; otherwise 1
 * @param holders the first of the {@code holderCount} holders, oldest first
 * @param waiters the first of the {@code waiterCount} waiters, in the order of service
 */
public record LockInfo(
        LockKind kind,
        String name,
        int capacity,
        int holderCount,
        List<Participant> holders,
        int waiterCount,
        List<Participant> waiters) {
    public LockInfo {
        holders = List.copyOf(holders);
        waiters = List.copyOf(waiters);
    }
}
