package dev.lockstep.raft.spi;

/**
 * What a host holds memory for. Each use has a reserved part of the {@link MemoryBudget}, so that a
 * backlog in one stage of a request cannot stop the stage that would clear it.
 */
public enum MemoryUse {
    /** Proposals and queries that were accepted and have not completed. */
    REQUESTS(6, 2),
    /** Log entries that cannot be evicted, because they are not yet synced or committed. */
    LOG(6, 2),
    /** Log entries that are kept only to save a read from disk. */
    CACHE(0),
    /** Log entries that are being read from disk, or are queued for a state machine. */
    APPLY(4, 2),
    /** Messages from peers and clients that are being received or wait for a thread. */
    INCOMING(3),
    /** Messages that wait for a peer's connection. */
    OUTGOING(4),
    /** Results that are being computed, or wait for their client or peer. */
    RESULTS(4),
    /** Events that are kept for subscribers. */
    EVENTS(2),
    /** Buffers of snapshots and backups that are being written, sent, received or restored. */
    SNAPSHOTS(3),
    /** Requests of remote clients that wait for events. */
    SUBSCRIPTIONS(0);

    /** The budget is divided into this many parts. The uses reserve half of them. */
    static final int PARTS = 64;

    final int reservedParts;

    /** The size of the pool for first charges, in the uses that a stuck group can hold for long. */
    final int poolParts;

    MemoryUse(int reservedParts) {
        this(reservedParts, 0);
    }

    MemoryUse(int reservedParts, int poolParts) {
        this.reservedParts = reservedParts;
        this.poolParts = poolParts;
    }

    @SuppressWarnings("EnumOrdinal") // only indexes counters in memory
    int index() {
        return ordinal();
    }
}
