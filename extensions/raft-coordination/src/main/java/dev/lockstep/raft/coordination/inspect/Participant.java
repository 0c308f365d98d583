package dev.lockstep.raft.coordination.inspect;

/**
 * A holder or waiter.
 *
 * @param client the name that the lease's client gave itself, or empty
 * @param token the fencing token, or 0 for a waiter
 * @param permits the number of a semaphore's permits; otherwise 1
 * @param shared whether the request is for a read lock
 * @param candidate the candidate in an election; otherwise empty
 */
public record Participant(
        long leaseId, String client, long token, int permits, boolean shared, String candidate) {}
