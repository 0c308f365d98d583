/**
 * Replication and commits in a group whose witnesses vote but hold no commands. An extension of
 * Raft. Runs on the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.core.witness;

import org.jspecify.annotations.NullMarked;
