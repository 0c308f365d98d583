package dev.lockstep.raft.core.snapshot;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SnapshotMeta;

/**
 * Decides how much log lies between automatic snapshots. By default the commands must add up to the
 * size of the last snapshot (§5.1.2). A state of constant size then costs one snapshot byte per
 * command byte, and a state that keeps every command costs two.
 */
final class SnapshotInterval {
    /**
     * Limits a log of tiny commands, which is mostly overhead, to this multiple of the snapshot.
     */
    private static final int MAX_EXPANSION = 4;

    private final boolean byReference;

    /** The size of the last snapshot of the kind that is taken automatically. */
    private long lastBytes;

    /**
     * @param byReference whether automatic snapshots omit the state
     */
    SnapshotInterval(boolean byReference) {

        this.byReference = byReference;
    }

    void measured(SnapshotMeta meta, long bytes) {
        if (meta.byReference() == byReference) {
            lastBytes = bytes;
        }
    }

    /** Returns whether a snapshot is due after so many entries of this total weight. */
    boolean isReached(RaftOptions options, long entries, long logBytes) {
        if (options.snapshotEntries() > 0 && entries >= options.snapshotEntries()) {
            return true;
        }
        if (logBytes < options.snapshotBytes()) {
            return false;
        }
        return options.snapshotBytes() != RaftOptions.AUTO_SNAPSHOT_BYTES
                || logBytes - entries * Entry.OVERHEAD_BYTES >= lastBytes
                || logBytes >= MAX_EXPANSION * lastBytes;
    }
}
