package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import java.util.Set;

/**
 * Receives a host's timings and counts. Durations are in nanoseconds of the host's {@link Clock}.
 * All methods do nothing by default.
 *
 * <p>Each method is called on the thread that did the work, so implementations must be thread-safe,
 * return quickly and never block. Exceptions are caught and logged once.
 *
 * <p>The stages of a proposal are, in order: {@link #mailboxWaited}, {@link #batchStepped}, {@link
 * #logWritten}, {@link #acknowledged}, {@link #committed}, {@link #applied} and {@link #completed}.
 * To avoid tracking every entry, {@code acknowledged} and {@code committed} are sampled. See {@code
 * docs/reference/metrics.md}.
 */
public interface RaftMetrics {
    /** Disables metrics, including the clock reads for them. */
    RaftMetrics NONE = new RaftMetrics() {};

    /**
     * Records that a core loop has started a batch of tasks.
     *
     * @param nanos how long the first task waited in the mailbox
     */
    default void mailboxWaited(long nanos) {}

    /**
     * Records that a core loop has processed a batch and dispatched its effects.
     *
     * @param nanos the processing time
     * @param replicas the number of replicas that had work
     */
    default void batchStepped(long nanos, int replicas) {}

    /**
     * Records a group commit: writes that were appended and synced together.
     *
     * @param waitNanos how long the first write was queued
     * @param nanos the time to append and sync
     * @param writes the number of writes that shared the sync
     * @param bytes the size of their entries
     */
    default void logWritten(long waitNanos, long nanos, int writes, long bytes) {}

    /**
     * Records the time from sending entries to their acknowledgement: the network round trip and
     * the follower's processing and sync. One message at a time is sampled per follower and group.
     */
    default void acknowledged(GroupId group, NodeId peer, long nanos) {}

    /**
     * Records the time from appending a proposal on the leader to its commit. One proposal at a
     * time is sampled per group.
     */
    default void committed(GroupId group, long nanos) {}

    /**
     * Records that the leader has committed entries that it appended since its election. Unlike
     * {@link #applied}, this leaves out the entries that a restart replays.
     *
     * @since 0.11
     */
    default void entriesCommitted(GroupId group, long entries) {}

    /**
     * Records that the state machine has applied a batch.
     *
     * @param waitNanos how long the batch was queued
     * @param nanos the time to apply it
     * @param entries the number of entries
     */
    default void applied(GroupId group, long waitNanos, long nanos, int entries) {}

    /**
     * Records that a proposal made on this host has succeeded.
     *
     * @param nanos the time from the state machine's response until the future's dependent stages
     *     had run
     * @param totalNanos the time since the proposal was made
     */
    default void completed(GroupId group, long nanos, long totalNanos) {}

    /** Records that a proposal made on this host failed without taking effect. */
    default void proposalRefused(GroupId group, NotDone.Reason reason) {}

    /** Records that a proposal made on this host failed with an unknown outcome. */
    default void proposalUnknown(GroupId group) {}

    /** Records entries sent to a follower. */
    default void entriesSent(GroupId group, NodeId peer, int entries, long bytes) {}

    /** Records a snapshot chunk sent to another replica. */
    default void snapshotSent(GroupId group, NodeId peer, long bytes) {}

    /** Records that a local snapshot has become durable. */
    default void snapshotTaken(GroupId group) {}

    /** Records a failed attempt to take a snapshot. */
    default void snapshotFailed(GroupId group) {}

    /** Records that a local replica has installed another replica's snapshot. */
    default void snapshotInstalled(GroupId group) {}

    /** Records that a local replica has started an election in a new term. */
    default void electionBegun(GroupId group) {}

    /**
     * Records that a local replica has learned of a new leader, or of the same leader in a new
     * term.
     *
     * @param local whether this host is the leader
     */
    default void leadershipChanged(GroupId group, boolean local) {}

    /**
     * Reports the group's current members, including learners. Meters for other peers can be
     * released.
     */
    default void membersChanged(GroupId group, Set<NodeId> nodes) {}

    /**
     * Records the end of this process's wait for a lock of a coordination group.
     *
     * @param kind {@code LOCK}, {@code READ_WRITE_LOCK}, {@code SEMAPHORE} or {@code ELECTION}
     * @param acquired false if the wait timed out, was cancelled or failed
     */
    default void lockWaited(GroupId group, String kind, boolean acquired, long nanos) {}

    /** Records that this process has lost a lease, with its locks and keys. */
    default void leaseLost(GroupId group) {}

    /** Announces that this process uses a group for coordination, before it has any lease there. */
    default void coordinationStarted(GroupId group) {}

    /** Records that this host, as the leader, has ended any client's lease for lack of renewal. */
    default void leaseExpired(GroupId group) {}

    /**
     * Records a fault: a replica has halted or is not the member that its group expects, or the
     * disk is full.
     */
    default void faulted(Fault.Code code) {}

    /** Records a connection refused by this host or by its peer. */
    default void peerRefused(Fault.Code code) {}

    /** Records a stalled loop. See {@link RaftListener#loopStalled}. */
    default void loopStalled(String loop) {}

    /** Reports that a group was opened. Precedes all other calls for the group. */
    default void groupOpened(GroupId group) {}

    /**
     * Follows {@link #groupOpened} if the state machine is a {@link MeasuredStore}. Keep the view
     * only until {@link #groupClosed}.
     */
    default void storeAttached(GroupId group, StoreMetrics store) {}

    /** Reports that a group was closed. Late measurements for it may still arrive. */
    default void groupClosed(GroupId group) {}

    /** Reports that the host was closed. No further calls follow. */
    default void hostClosed() {}
}
