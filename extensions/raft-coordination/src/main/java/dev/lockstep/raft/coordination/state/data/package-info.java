/** The replicated maps, atomic longs, latches and token buckets, and the space that they use. */
@NullMarked
package dev.lockstep.raft.coordination.state.data;

import org.jspecify.annotations.NullMarked;
