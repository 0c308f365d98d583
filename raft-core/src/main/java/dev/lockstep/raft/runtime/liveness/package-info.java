/**
 * Measures the delays of peers and links, which stretch timeouts, and detects the failure of the
 * hosts that lead quiescent groups.
 */
@NullMarked
package dev.lockstep.raft.runtime.liveness;

import org.jspecify.annotations.NullMarked;
