package dev.lockstep.raft.core.election;

import dev.lockstep.raft.core.health.ElectionBackoff;
import dev.lockstep.raft.core.log.DurabilityTracker;
import dev.lockstep.raft.core.state.Environment;
import org.jspecify.annotations.Nullable;

/**
 * A randomized election timer. Each restart draws between one and two election timeouts, so split
 * votes do not repeat. A server with lower priority waits up to one timeout longer, which is also
 * the only cost if all preferred servers are down.
 */
public final class ElectionTimer {
    private static final int HIGHEST_PRIORITY = 100;
    private static final int SPREAD_STEPS = 1_000;

    private final Environment env;
    private final DurabilityTracker disk;
    private long deadlineNanos;

    /** Set while the timer waits for the result of an election. */
    private @Nullable ElectionBackoff backoff;

    public ElectionTimer(Environment env, DurabilityTracker disk) {
        this.env = env;
        this.disk = disk;
        restart();
    }

    public void restart() {
        long timeout = env.electionTimeoutNanos();
        // A replica with a full disk can lead, but would refuse all proposals.
        int priority = disk.refusesProposals() ? 0 : env.options().electionPriority();
        long last = timeout * (HIGHEST_PRIORITY - priority);
        expireIn(timeout + env.random().nextLong(timeout) + last / HIGHEST_PRIORITY);
    }

    /** Returns the longest time that {@link #restart} draws, at the lowest priority. */
    public long longestNanos() {
        return 3 * env.stretchedTimeoutNanos();
    }

    /** Adds the backoff, which may still grow, until the timer is next set. */
    public void extendBy(ElectionBackoff delay) {
        backoff = delay;
    }

    private void expireIn(long nanos) {
        deadlineNanos = env.now() + nanos;
        backoff = null;
    }

    /** Expires within a heartbeat interval. Used when no other leader can exist. */
    public void expedite() {
        expireIn(env.random().nextLong(env.heartbeatNanos()));
    }

    /** Expires within one election timeout. Used when other followers may also campaign now. */
    public void restartSoon() {
        expireIn(env.random().nextLong(env.electionTimeoutNanos()));
    }

    /** Expires a short random delay after the given time. */
    public void postpone(long untilNanos) {
        expedite();
        deadlineNanos += Math.max(0, untilNanos - env.now());
    }

    public long deadlineNanos() {
        long due = backoff == null ? deadlineNanos : deadlineNanos + backoff.delayNanos();
        return env.slowdown() == 1 ? due : due + stretchNanos();
    }

    /**
     * Returns one to two times the growth of the timeout, so that the spread between rivals grows
     * with it. The low digits of the deadline are already random.
     */
    private long stretchNanos() {
        long growth = env.stretchedTimeoutNanos() - env.electionTimeoutNanos();
        return growth + growth / SPREAD_STEPS * Math.floorMod(deadlineNanos, SPREAD_STEPS);
    }
}
