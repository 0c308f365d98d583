package dev.lockstep.raft.model;

/**
 * Identifies the exact contents of a snapshot file. Two replicas' snapshots of the same position
 * may differ in their bytes, so a transfer that resumes from another replica must not mix them.
 *
 * @param position the last entry included in the snapshot
 * @param bytes the file size, at least 1
 * @param checksum the file's CRC-32C, as stored in its trailer
 */
public record SnapshotId(LogPosition position, long bytes, int checksum) {
    public SnapshotId {
        if (position.index() < 1 || bytes < 1) {
            throw new IllegalArgumentException(
                    "a snapshot needs an index and a size of at least 1: position "
                            + position
                            + ", "
                            + bytes
                            + " bytes");
        }
    }

    @Override
    public String toString() {
        return position + "/" + bytes + "/" + Integer.toHexString(checksum);
    }
}
