/** The entries, transactions and changes of a {@code DistributedMap}. */
@NullMarked
package dev.lockstep.raft.coordination.map;

import org.jspecify.annotations.NullMarked;
