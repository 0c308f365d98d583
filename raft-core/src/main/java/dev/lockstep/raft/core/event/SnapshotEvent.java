package dev.lockstep.raft.core.event;

import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;

/** What can happen to a core concerning snapshots, each an {@link Event.Snapshots}. */
public sealed interface SnapshotEvent {
    /** Somebody wants a snapshot that holds all that was handed to the state machine until now. */
    record Wanted() implements SnapshotEvent {}

    /**
     * The host's log comes near its bound: a snapshot is to be taken soon, and of the log nothing
     * is to be kept behind it this time.
     */
    record Crowded() implements SnapshotEvent {}

    /** Answers {@link SnapshotTask.Take}: it is durable, name included. */
    record Taken(SnapshotMeta meta) implements SnapshotEvent {}

    /** Answers {@link SnapshotTask.Take}: there is none. */
    record Failed(SnapshotMeta meta) implements SnapshotEvent {}

    /** Answers {@link SnapshotTask.StoreChunk}: so many bytes are taken, and more are to come. */
    record Stored(SnapshotId id, long bytes) implements SnapshotEvent {}

    /** Answers the last {@link SnapshotTask.StoreChunk}: the file is whole and durable. */
    record Received(SnapshotId id, SnapshotMeta meta) implements SnapshotEvent {}

    /** Answers {@link SnapshotTask.StoreChunk}: what was fetched of it is dropped. */
    record Unusable(SnapshotId id) implements SnapshotEvent {}

    /**
     * Answers the last {@link SnapshotTask.StoreChunk}: the file isn't what its name says, and is
     * dropped.
     */
    record Damaged(SnapshotId id) implements SnapshotEvent {}
}
