/**
 * Stores Raft logs and snapshots in files. {@link dev.lockstep.raft.storage.FileStorage} provides
 * the write-ahead log that all groups of a host share, and {@link
 * dev.lockstep.raft.storage.StorageInspection} gives offline tools access to it. The host calls the
 * open log from its log writer thread; inspection runs on the caller's thread.
 */
@NullMarked
package dev.lockstep.raft.storage;

import org.jspecify.annotations.NullMarked;
