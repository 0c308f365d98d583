package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.apply.CaptureTurns;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ObjLongConsumer;

/** The memory that all groups of a host share for their snapshots. Thread-safe. */
public final class SnapshotMemory {
    /** The buffers for reading or writing one file: 256 KiB in the store, and a frame of 64 KiB. */
    static final int FILE_BYTES = 320 << 10;

    /** One for each of a host's two writers, and one that keeps them from waiting for a capture. */
    private static final int MAX_CAPTURES = 3;

    /** As many as a host has writers for other snapshots. */
    private static final int MAX_COPIES = 2;

    private final CaptureTurns captures;

    /** The turns for full copies of durable states, each of which gets a thread of its own. */
    final CaptureTurns copies;

    /** Outgoing chunks, from their read until the transport has them. */
    final MemoryQueue chunks;

    /** Files that are verified before they are sent again. */
    final MemoryQueue verifications;

    /**
     * Captured session tables and write buffers. A capture is tied to its index and cannot wait.
     */
    final MemoryBudget.Account writes;

    /** Incoming chunks that wait to be inflated, in both forms. */
    final MemoryBudget.Account inflations;

    private final MemoryBudget budget;
    private final Map<NodeId, MemoryQueue> downloads = new ConcurrentHashMap<>();

    public SnapshotMemory(MemoryBudget budget, ObjLongConsumer<Runnable> timer) {
        this.captures = new CaptureTurns(MAX_CAPTURES, timer);
        this.copies = new CaptureTurns(MAX_COPIES, timer);
        this.budget = budget;
        this.chunks = new MemoryQueue(newAccount());
        this.verifications = new MemoryQueue(newAccount());
        this.writes = newAccount();
        this.inflations = newAccount();
    }

    /** Returns the turns for holding a copy of the state, which no account can measure. */
    public CaptureTurns captures() {
        return captures;
    }

    /**
     * Each source has its own queue, so that a slow one does not delay downloads from the others.
     */
    MemoryQueue downloadsFrom(NodeId source) {
        return downloads.computeIfAbsent(source, node -> new MemoryQueue(newAccount()));
    }

    MemoryBudget.Account newAccount() {
        return budget.account(MemoryUse.SNAPSHOTS);
    }
}
