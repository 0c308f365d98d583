/**
 * The five roles, the transitions between them, and the wiring of the components that they use.
 * Follower, candidate and leader are Raft's; the other two bootstrap and restore a group. Runs on
 * the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.core.role;

import org.jspecify.annotations.NullMarked;
