/** The replicated leases, and the permit queues that they hold. */
@NullMarked
package dev.lockstep.raft.coordination.state.lease;

import org.jspecify.annotations.NullMarked;
