/** Linearizable reads by ReadIndex and by lease. Runs on the group's core loop. */
@NullMarked
package dev.lockstep.raft.core.read;

import org.jspecify.annotations.NullMarked;
