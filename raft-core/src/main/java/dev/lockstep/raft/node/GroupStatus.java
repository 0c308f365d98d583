package dev.lockstep.raft.node;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import org.jspecify.annotations.Nullable;

/**
 * An immutable point-in-time view of a replica.
 *
 * @param node the replica's host
 * @param role the replica's role
 * @param term the latest term that the replica has seen
 * @param leader the leader of that term, or {@code null} if unknown
 * @param lastIndex the index of the last log entry, durable or not
 * @param commit the highest index known to be committed
 * @param applied the highest index applied to the state machine
 * @param configuration the latest configuration in the log, or {@code null} until the replica has
 *     the group's bootstrap record
 * @param runsOnWitness whether this replica is the leader and needs witnesses to commit, because
 *     too few full replicas keep up. Commands committed meanwhile are on fewer disks than usual,
 *     and are lost if those disks are
 * @param diskFull why this host's disk accepts no entries, or {@code null} if it accepts them. The
 *     replica still votes and responds, and resumes automatically when space is available
 * @param fault why the replica halted, is not the member that the group knows under this node ID,
 *     or is waiting to bootstrap; {@code null} if none of these applies
 * @param lastFault the most recent {@code fault} or {@code diskFull}, even if resolved; {@code
 *     null} if there has been none since the replica was opened
 * @param snapshot the last index in the latest durable snapshot, or 0 if there is none
 * @param backlog the work in progress
 */
public record GroupStatus(
        NodeId node,
        Role role,
        long term,
        @Nullable NodeId leader,
        long lastIndex,
        long commit,
        long applied,
        @Nullable Configuration configuration,
        boolean runsOnWitness,
        @Nullable Fault diskFull,
        @Nullable Fault fault,
        @Nullable Fault lastFault,
        long snapshot,
        Backlog backlog) {
    /**
     * The work that a replica has accepted and not finished.
     *
     * @param pendingProposals the number of proposals made on this host whose outcome is not yet
     *     known
     * @param pendingBytes the size of pending proposals and reads, including per-request overhead
     * @param uncommittedBytes bytes appended by this leader and not yet durable on a quorum; 0 on
     *     other replicas
     * @param unappliedBytes bytes committed since the replica was opened and not yet applied
     */
    public record Backlog(
            int pendingProposals, long pendingBytes, long uncommittedBytes, long unappliedBytes) {}
}
