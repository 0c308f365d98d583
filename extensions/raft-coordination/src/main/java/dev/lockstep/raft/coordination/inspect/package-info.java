/** The locks, elections, leases and maps that an {@code Inspector} reports. */
@NullMarked
package dev.lockstep.raft.coordination.inspect;

import org.jspecify.annotations.NullMarked;
