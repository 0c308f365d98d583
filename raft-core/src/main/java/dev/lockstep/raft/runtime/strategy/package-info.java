/** Defines what differs between the snapshots of the three kinds of state machine. */
@NullMarked
package dev.lockstep.raft.runtime.strategy;

import org.jspecify.annotations.NullMarked;
