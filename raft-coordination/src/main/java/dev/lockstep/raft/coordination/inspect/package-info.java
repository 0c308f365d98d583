/** An operator's view of the locks, elections, leases and maps of a coordination group. */
@NullMarked
package dev.lockstep.raft.coordination.inspect;

import org.jspecify.annotations.NullMarked;
