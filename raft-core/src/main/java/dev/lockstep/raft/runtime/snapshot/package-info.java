/**
 * Writes, transfers and deletes snapshots for a core. Called on the group's core loop; the I/O runs
 * on the snapshot, read and receive loops.
 */
@NullMarked
package dev.lockstep.raft.runtime.snapshot;

import org.jspecify.annotations.NullMarked;
