/**
 * The byte layouts of blocks, batches and records, and the errors for data that violates them.
 * Performs no I/O and runs on the caller's thread; mutable objects are not thread-safe.
 */
@NullMarked
package dev.lockstep.raft.storage.format;

import org.jspecify.annotations.NullMarked;
