/**
 * Rebuilds the replicas from the segments, erases a torn tail and determines what corruption has
 * cost each group. Runs on the thread that opens the directory.
 */
@NullMarked
package dev.lockstep.raft.storage.recovery;

import org.jspecify.annotations.NullMarked;
