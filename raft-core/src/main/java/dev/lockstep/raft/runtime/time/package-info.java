/** Keeps each replica's log time, from which a leader takes the timestamps of its entries. */
@NullMarked
package dev.lockstep.raft.runtime.time;

import org.jspecify.annotations.NullMarked;
