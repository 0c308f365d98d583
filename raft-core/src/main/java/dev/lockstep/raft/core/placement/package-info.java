/**
 * Decides when a leader hands over to a voter that is better placed. An extension of Raft. Runs on
 * the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.core.placement;

import org.jspecify.annotations.NullMarked;
