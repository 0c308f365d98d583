/**
 * File system access: channels, direct I/O, buffers, the directory lock and disk-full detection.
 * Operations run on the caller's thread, except directory syncs, which run on a pooled writer
 * thread.
 */
@NullMarked
package dev.lockstep.raft.storage.io;

import org.jspecify.annotations.NullMarked;
