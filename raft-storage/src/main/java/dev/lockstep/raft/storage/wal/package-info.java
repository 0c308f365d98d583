/**
 * The open write-ahead log: opening, group commit, replica lifecycle and space reclamation. Changes
 * run on the host's log writer thread, which hands large batches to a pooled writer thread. Any
 * thread may read entries.
 */
@NullMarked
package dev.lockstep.raft.storage.wal;

import org.jspecify.annotations.NullMarked;
