/** Detects the failure of the hosts that lead quiescent groups, which send no heartbeats. */
@NullMarked
package dev.lockstep.raft.runtime.liveness;

import org.jspecify.annotations.NullMarked;
