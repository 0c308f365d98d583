package dev.lockstep.raft.core.health;

import dev.lockstep.raft.core.state.Environment;

/**
 * Lengthens elections whose votes take too long. A vote is synced first by the candidate and then
 * by the voter, which on slow disks can outlast every election timer.
 *
 * <p>Only a late vote causes a delay. A lost or split vote does not, so failover on healthy disks
 * is as fast after many failed elections as after none.
 *
 * <p>The timer stays longer until a leader is known or prompt refusals decide an election.
 *
 * <p>{@code SlowDiskTest} tests this mechanism.
 */
public final class ElectionBackoff {
    private static final int MAX_TIMEOUTS = 60;
    private static final long NO_ELECTION = Long.MIN_VALUE;

    private final Environment env;
    private long votedNanos = NO_ELECTION;
    private boolean awaitsDisk;
    private long delayNanos;

    ElectionBackoff(Environment env) {
        this.env = env;
    }

    /** Records that this replica has voted, for itself or for another. */
    public void voted(boolean durable) {
        votedNanos = env.now();
        awaitsDisk = !durable;
    }

    /** Returns whether the sync of this replica's vote is being timed. */
    public boolean awaitsDisk() {
        return awaitsDisk;
    }

    /** Records a completed write, and whether the current term is now durable. */
    public void persisted(boolean termIsDurable) {
        if (awaitsDisk && termIsDurable) {
            awaitsDisk = false;
            voteArrived();
        }
    }

    /** Records a vote of the latest election, even if this replica has stopped counting. */
    public void voteArrived() {
        long timeout = env.electionTimeoutNanos();
        long waited = votedNanos == NO_ELECTION ? 0 : env.now() - votedNanos;
        if (waited >= timeout / 2) {
            delayNanos = Math.max(delayNanos, Math.min(2 * waited, MAX_TIMEOUTS * timeout));
        }
    }

    /** Ends the delay if the refusals came promptly: the disks have recovered from a hang. */
    public void electionLost() {
        if (votedNanos != NO_ELECTION && env.now() - votedNanos < env.electionTimeoutNanos() / 2) {
            delayNanos = 0;
        }
    }

    public void leaderElected() {
        votedNanos = NO_ELECTION;
        awaitsDisk = false;
        delayNanos = 0;
    }

    /** Returns the time to add to the timer of a replica that awaits the result of an election. */
    public long delayNanos() {
        return delayNanos;
    }
}
