/** Keeps a client's leases, and the permits and keys that it holds on them. */
@NullMarked
package dev.lockstep.raft.coordination.client.lease;

import org.jspecify.annotations.NullMarked;
