package dev.lockstep.raft.coordination;

/** How far a client can trust its watches and observers. It says nothing about its leases. */
public enum ConnectionState {
    /**
     * Watches and observers have received the changes that were committed longer ago than {@link
     * Coordination.Builder#staleAfter}.
     */
    CONNECTED,

    /**
     * Watches and observers may be stale. The group is unreachable or has no quorum, this member is
     * behind, or a callback blocks their delivery. The client keeps trying.
     */
    SUSPENDED,

    /** The client has closed, or its member's replica has stopped. No other state follows. */
    CLOSED
}
