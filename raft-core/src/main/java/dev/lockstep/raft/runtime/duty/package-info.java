/**
 * The jobs that a leader starts by itself. {@link dev.lockstep.raft.runtime.duty.LeaderDuties}
 * lists them.
 */
@NullMarked
package dev.lockstep.raft.runtime.duty;

import org.jspecify.annotations.NullMarked;
