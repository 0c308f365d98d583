package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of the locks, semaphores and elections that are in use, sorted by kind and name.
 *
 * @param group the group's name
 * @param locks the locks of this page
 * @param next the value of {@code after} for the next page, if there may be one
 */
public record LockPage(String group, List<Lock> locks, @Nullable String next) {
    /**
     * A lock, semaphore or election. The lists may be shorter than the counts.
     *
     * @param kind {@code LOCK}, {@code READ_WRITE_LOCK}, {@code SEMAPHORE} or {@code ELECTION}
     * @param name its name
     * @param capacity the permits of a semaphore
     * @param holderCount the number of holders
     * @param holders the first holders
     * @param waiterCount the number of waiters
     * @param waiters the first waiters, in queue order
     */
    public record Lock(
            String kind,
            String name,
            int capacity,
            int holderCount,
            List<Participant> holders,
            int waiterCount,
            List<Participant> waiters) {}

    /**
     * A holder or waiter.
     *
     * @param lease the ID of its lease, in decimal
     * @param client its client's name, or an empty string
     * @param token a holder's fencing token, in decimal
     * @param permits the permits that it holds or asks for
     * @param shared whether it is a reader of a read-write lock
     * @param candidate its name in an election, or an empty string
     */
    public record Participant(
            String lease,
            String client,
            @Nullable String token,
            int permits,
            boolean shared,
            String candidate) {}
}
