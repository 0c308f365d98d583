package dev.lockstep.raft.model;

/**
 * The stored beginning of a snapshot whose download was interrupted.
 *
 * @param id the snapshot
 * @param storedBytes the offset at which the download continues
 */
public record PartialSnapshot(SnapshotId id, long storedBytes) {
    public PartialSnapshot {
        if (storedBytes < 1 || storedBytes >= id.bytes()) {
            throw new IllegalArgumentException(
                    "offset " + storedBytes + " is not inside snapshot " + id);
        }
    }
}
