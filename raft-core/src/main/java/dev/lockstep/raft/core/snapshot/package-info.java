/**
 * Decides when snapshots are taken, sent, fetched, installed and deleted; the runtime does the I/O.
 * Runs on the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.core.snapshot;

import org.jspecify.annotations.NullMarked;
