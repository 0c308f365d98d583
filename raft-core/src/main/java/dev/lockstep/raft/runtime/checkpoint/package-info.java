/** Stores, serves and downloads the full snapshots of a checkpoint state machine as files. */
@NullMarked
package dev.lockstep.raft.runtime.checkpoint;

import org.jspecify.annotations.NullMarked;
