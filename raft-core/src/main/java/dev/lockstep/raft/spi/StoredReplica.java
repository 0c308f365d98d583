package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.ReplicaId;

/**
 * A summary of the data that a host's log holds for one group, whether open or not.
 *
 * @param group the group
 * @param replica the local replica's ID
 * @param entries the number of retained entries
 * @param bytes the log space that cannot be reclaimed while those entries are retained
 */
public record StoredReplica(GroupId group, ReplicaId replica, long entries, long bytes) {}
