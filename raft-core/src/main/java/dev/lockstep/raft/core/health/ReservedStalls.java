package dev.lockstep.raft.core.health;

import dev.lockstep.raft.core.state.Environment;

/**
 * The values of a follower's reported stall that stand for a state, and not for a measured time.
 * Hosts of 0.11 read them, so none may change. {@code wire-format.md} has a row for each.
 */
public final class ReservedStalls {
    /**
     * The stall that a drained but otherwise healthy replica reports. A leader that does not know
     * this value sees a long stall, and so avoids the replica too.
     */
    public static final long DRAINED_MILLIS = Integer.MAX_VALUE;

    /** The stall that a replica reports while its state differs, so that it is no successor. */
    public static final long DIFFERS_MILLIS = DRAINED_MILLIS - 1;

    private ReservedStalls() {}

    /** Returns the least stall during work of unknown length, such as a restore or a replay. */
    public static long unknownLengthNanos(Environment env) {
        return env.electionTimeoutNanos();
    }

    /**
     * Returns the least stall of a replica whose snapshots fail near its log limit: the longest
     * with which it can still serve.
     */
    public static long failingSnapshotsNanos(Environment env) {
        return env.electionTimeoutNanos() / 2 - 1;
    }
}
