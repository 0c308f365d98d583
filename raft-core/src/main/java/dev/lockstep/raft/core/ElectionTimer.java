package dev.lockstep.raft.core;

/**
 * A randomized election timer. Each restart draws between one and two election timeouts, so split votes do not repeat. A server with lower priority waits up to one timeout longer, which is also the only cost if all preferred servers are down.
 */
final class ElectionTimer {
    private static final int HIGHEST_PRIORITY = 100;

    private final RaftCore core;
    private long deadlineNanos;

    ElectionTimer(RaftCore core) {
        this.core = core;
        restart();
    }

    void restart() {
        long timeout = core.options.electionTimeout().toNanos();
        // A replica with a full disk can lead, but would refuse all proposals.
        int priority = core.disk.isFull() ? 0 : core.options.electionPriority();
        long last = timeout * (HIGHEST_PRIORITY - priority);
        deadlineNanos =
                core.now() + timeout + core.random.nextLong(timeout) + last / HIGHEST_PRIORITY;
    }

    /**
     * Expires within a heartbeat interval. Used when no other leader can exist.
     */
    void hurry() {
        deadlineNanos =
                core.now() + core.random.nextLong(core.options.heartbeatInterval().toNanos());
    }

    /**
     * Expires within one election timeout. Used when other followers may also campaign now.
     */
    void restartSoon() {
        deadlineNanos = core.now() + core.random.nextLong(core.options.electionTimeout().toNanos());
    }

    /**
     * Expires a short random delay after the given time.
     */
    void postpone(long untilNanos) {
        hurry();
        deadlineNanos += Math.max(0, untilNanos - core.now());
    }

    long deadlineNanos() {
        return deadlineNanos;
    }
}
