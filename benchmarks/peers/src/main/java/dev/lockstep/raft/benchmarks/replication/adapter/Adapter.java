package dev.lockstep.raft.benchmarks.replication.adapter;

import java.util.concurrent.CompletableFuture;

/** One running node of a measured system. It runs until the process exits. Thread-safe. */
public interface Adapter {
    /** Returns whether this node is the leader and accepts writes. */
    boolean isLeader() throws Exception;

    /**
     * Replicates a command.
     *
     * @param command bytes that the adapter may keep; the first eight are unique in this process
     * @return a future that completes when a majority has synced and this node has applied it
     */
    CompletableFuture<?> write(byte[] command) throws Exception;

    /** Replicates a command in one of several groups. Requires {@link Feature#GROUPS}. */
    default CompletableFuture<?> write(int group, byte[] command) throws Exception {
        throw new UnsupportedOperationException("this adapter has one group");
    }

    /** Returns whether this node leads a group. Requires {@link Feature#GROUPS}. */
    default boolean leads(int group) throws Exception {
        throw new UnsupportedOperationException("this adapter has one group");
    }

    /** Starts a transfer, which may fail silently. Requires {@link Feature#GROUPS}. */
    default void transferLeadership(int group, int node) throws Exception {
        throw new UnsupportedOperationException("this adapter has one group");
    }

    /** Replicates a command that arrives at a follower. Requires {@link Feature#FORWARDING}. */
    default CompletableFuture<?> forward(byte[] command) throws Exception {
        return write(command);
    }

    /** Replicates a command with deduplication. Requires {@link Feature#SESSIONS}. */
    default CompletableFuture<?> writeInSession(byte[] command) throws Exception {
        throw new UnsupportedOperationException("this adapter has no sessions");
    }

    /** Uses the system's linearizable read, without a lease. Requires {@link Feature#READS}. */
    default CompletableFuture<?> read() throws Exception {
        throw new UnsupportedOperationException("this adapter has no linearizable reads");
    }

    /**
     * Reads a command's row from RocksDB, as {@link #read} does. Fails if there is no such row.
     *
     * @param sequence the first eight bytes of the command
     */
    default CompletableFuture<?> readRow(long sequence) throws Exception {
        throw new UnsupportedOperationException("this adapter has no RocksDB state machine");
    }

    /** Tells a node that polls for work whether it should leave the CPU to another system. */
    default void setResting(boolean resting) {}

    /**
     * Returns a value that is equal on nodes that have applied the same commands in every group.
     */
    String digest() throws Exception;
}
