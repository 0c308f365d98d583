package dev.lockstep.raft.storage.volume;

import dev.lockstep.raft.storage.snapshot.SnapshotFootprint;

/**
 * The free space that backups must leave to the storage.
 *
 * @param minimumBytes the space without which writes or snapshots soon fail
 * @param wantedBytes the space for growing to the size that the disk requirements allow for
 */
public record SpaceReserve(long minimumBytes, long wantedBytes) {
    /** Allows for a next snapshot of twice the size, and for a second one of each group. */
    public static SpaceReserve forSnapshots(SnapshotFootprint snapshots) {
        long next = 2 * snapshots.largestBytes();
        return new SpaceReserve(next, next + snapshots.totalBytes());
    }

    SpaceReserve plus(SpaceReserve other) {
        return new SpaceReserve(minimumBytes + other.minimumBytes, wantedBytes + other.wantedBytes);
    }

    /** A volume below the requirements keeps half of its size free, so that backups can run. */
    long bytesOn(long volumeBytes) {
        return Math.max(minimumBytes, Math.min(wantedBytes, volumeBytes / 2));
    }
}
