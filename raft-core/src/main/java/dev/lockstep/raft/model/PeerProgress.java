package dev.lockstep.raft.model;

/**
 * A leader's point-in-time view of replication to one peer.
 *
 * @param replica the peer; its node may since have created another incarnation
 * @param voter whether the peer votes in the leader's latest configuration
 * @param reachable whether messages can be sent to its node
 * @param match the highest index known to be durable on the peer
 * @param next the next index to send; entries between {@code match} and {@code next} are in flight
 * @param lagEntries the number of the leader's entries that the peer has not acknowledged; a lower
 *     bound from an election until the leader finds where the logs match
 * @param lagBytes their size, or {@link #UNKNOWN} if some are no longer in the leader's cache
 * @param lagMillis the age of the oldest unacknowledged entry, or 0 if there is none; a lower bound
 *     if that entry is no longer cached
 * @param inFlightMessages the number of unacknowledged messages that carry entries
 * @param inFlightBytes the size of their entries
 * @param stage the replication mode
 * @param silentNanos the time since the peer's last message, or since this leader was elected if
 *     there has been none
 * @param stalledMillis how long the peer reports its disk or state machine to have been stalled or
 *     behind in applying (at least an election timeout while it restores or catches up)
 */
public record PeerProgress(
        ReplicaId replica,
        boolean voter,
        boolean reachable,
        long match,
        long next,
        long lagEntries,
        long lagBytes,
        long lagMillis,
        int inFlightMessages,
        long inFlightBytes,
        Stage stage,
        long silentNanos,
        long stalledMillis) {
    /** The value of {@link #lagBytes} when the size is unknown. */
    public static final long UNKNOWN = -1;

    /** The mode in which a leader replicates to a follower. */
    public enum Stage {
        /** The leader is searching for the last matching entry, one message at a time. */
        PROBING,
        /** The leader pipelines entries without waiting for acknowledgements. */
        REPLICATING,
        /**
         * The follower needs entries that were compacted, and has been asked to fetch a snapshot.
         */
        SNAPSHOT
    }

    public PeerProgress {
        if (next <= match) {
            throw new IllegalArgumentException(
                    "next index (" + next + ") must be greater than match index (" + match + ")");
        }
    }

    /**
     * Returns whether the lag is outdated or a mere guess, because the peer is down, has lost its
     * data or has yet to respond.
     *
     * @since 0.11
     */
    public boolean isLagUnknown() {
        // A leader keeps the match index of a member that has lost its data, whose node reconnects
        // but answers no probe. A member with a slow disk still answers heartbeats within a second.
        boolean isSilent = silentNanos >= 1_000_000_000;
        return !reachable || (stage == Stage.PROBING && (match == 0 || isSilent));
    }
}
