/**
 * Leases, fenced locks, leader election, counters and a watched map. Start with {@code
 * Coordination}.
 */
@NullMarked
package dev.lockstep.raft.coordination;

import org.jspecify.annotations.NullMarked;
