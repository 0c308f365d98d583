/**
 * Snapshot files: writing, downloading, verification, recovery, and limits on rate and space. Any
 * thread may call it, with at most one writer and one downloader per group at a time.
 */
@NullMarked
package dev.lockstep.raft.storage.snapshot;

import org.jspecify.annotations.NullMarked;
