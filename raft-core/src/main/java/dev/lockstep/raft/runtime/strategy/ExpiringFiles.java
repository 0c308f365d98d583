package dev.lockstep.raft.runtime.strategy;

import dev.lockstep.raft.model.SnapshotMeta;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/** A replica's checkpoints and downloads, which keep the space of files that the store replaced. */
public interface ExpiringFiles {
    /**
     * A checkpoint that nothing reads.
     *
     * @param rest the snapshot that remains without it
     * @param files deletes it when closed
     */
    record Unused(SnapshotMeta rest, Closeable files) {}

    /** Returns whether an earlier replica left anything. */
    boolean hadFiles();

    /** Returns the metadata of the checkpoints, oldest first. Does not block. */
    List<SnapshotMeta> published();

    /** Returns the checkpoints that have not been opened since the last call. Does not block. */
    List<Unused> unused();

    /** Deletes the files of abandoned downloads. Called on the receive loop. */
    void deleteAbandonedDownloads() throws IOException;
}
