package dev.lockstep.raft.model;

/**
 * The progress of a snapshot that one replica downloads from another.
 *
 * @param from the sending node
 * @param to the receiving node
 * @param index the last index in the snapshot
 * @param transferredBytes the bytes sent if reported by the sender, or the bytes stored if reported
 *     by the receiver
 * @param totalBytes the size of the snapshot
 */
public record SnapshotTransfer(
        NodeId from, NodeId to, long index, long transferredBytes, long totalBytes) {
    public SnapshotTransfer {
        if (transferredBytes < 0 || transferredBytes > totalBytes) {
            throw new IllegalArgumentException(
                    "transferredBytes ("
                            + transferredBytes
                            + ") must be between 0 and totalBytes ("
                            + totalBytes
                            + ")");
        }
    }
}
