/** Serves a client's waiters on token buckets. */
@NullMarked
package dev.lockstep.raft.coordination.client.bucket;

import org.jspecify.annotations.NullMarked;
