package dev.lockstep.raft.storage.snapshot;

/**
 * The sizes of a host's snapshots, one per group.
 *
 * @param totalBytes their sum
 * @param largestBytes their maximum
 * @param writing whether a local snapshot is being written
 */
public record SnapshotFootprint(long totalBytes, long largestBytes, boolean writing) {}
