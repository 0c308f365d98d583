package dev.lockstep.raft.core.event;

import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;

/** A snapshot-related input, delivered in {@link Event.Snapshots}. */
public sealed interface SnapshotEvent {
    /** A snapshot of all entries dispatched so far is requested. */
    record Wanted() implements SnapshotEvent {}

    /** A backup needs a snapshot that contains the state, even of a durable state machine. */
    record FullWanted() implements SnapshotEvent {}

    /**
     * The host's log is near its size limit. Requests a snapshot and a compaction that retains no
     * tail.
     */
    record LogNearLimit() implements SnapshotEvent {}

    /** {@link SnapshotTask.Take} succeeded: the file and its name are durable. */
    record Taken(SnapshotMeta meta) implements SnapshotEvent {}

    /** Reports the file size of a recovered snapshot, or of one just before {@link Taken}. */
    record Measured(SnapshotMeta meta, long bytes) implements SnapshotEvent {}

    /** Reports a durable state's own estimate of its size, or 0, and the disk's free space. */
    record StoreMeasured(long stateBytes, long usableBytes) implements SnapshotEvent {}

    /** The turn that {@link SnapshotTask.WantCopyTurn} requested has come. */
    record CopyTurn() implements SnapshotEvent {}

    /** {@link SnapshotTask.Take} failed. */
    record Failed(SnapshotMeta meta) implements SnapshotEvent {}

    /**
     * {@link SnapshotTask.StoreChunk} succeeded: this many bytes are stored, and more remain. They
     * extend past the chunk if the store had the following ones.
     */
    record Stored(SnapshotId id, long bytes) implements SnapshotEvent {}

    /** The last {@link SnapshotTask.StoreChunk} succeeded: the file is complete and durable. */
    record Received(SnapshotId id, SnapshotMeta meta) implements SnapshotEvent {}

    /** {@link SnapshotTask.StoreChunk} failed, and the partial file was discarded. */
    record Unusable(SnapshotId id) implements SnapshotEvent {}

    /**
     * A download may hold this many bytes of chunks, and always one chunk. With 0 it must drop the
     * chunks that are not being stored. Until the first such event, the limit is {@link
     * #MAX_BYTES}.
     */
    record WindowLimited(long bytes) implements SnapshotEvent {
        /** Fills 1 Gbit/s at a round trip of 50 ms, with time to spare for both disks. */
        public static final int MAX_BYTES = 12 << 20;
    }

    /** The store holds a part of a download of an earlier replica. */
    record Interrupted(PartialSnapshot partial) implements SnapshotEvent {}

    /**
     * A full copy of a durable state has survived a restart, and a peer may still be fetching it.
     */
    record CopyFound(SnapshotMeta meta) implements SnapshotEvent {}

    /** An unused checkpoint is being deleted, which leaves this snapshot by reference. */
    record CopyExpired(SnapshotMeta rest) implements SnapshotEvent {}

    /** The host has memory for a download now. It did not send the earlier requests. */
    record FetchAdmitted() implements SnapshotEvent {}

    /** The local snapshot that ends at this index is missing, unreadable or corrupt. */
    record Lost(long index) implements SnapshotEvent {}

    /** The downloaded file does not match its id, and was discarded. */
    record Corrupt(SnapshotId id) implements SnapshotEvent {}
}
