/**
 * The application's entry point. Start a {@link dev.lockstep.raft.node.RaftHost}, open a {@link
 * dev.lockstep.raft.node.RaftGroup} with your state machine, and use the group to propose commands
 * and read. Hosts, groups and sessions can be used from any thread.
 *
 * <p>Names such as {@code proposalTimeout} refer to {@link dev.lockstep.raft.model.RaftOptions}.
 */
@NullMarked
package dev.lockstep.raft.node;

import org.jspecify.annotations.NullMarked;
