package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Stores the snapshots of all of a host's replicas, in the format of {@link SnapshotWriter}.
 *
 * <p>Snapshots are staged and then published atomically. {@link #list} returns only those that are
 * complete, verified and durable, including their names. Unfinished snapshots of an earlier process
 * are discarded, except those that {@link #interrupted} reports.
 *
 * <p>Implementations must be thread-safe and may block. For each group, at most one thread writes
 * and one receives at a time, but see {@link #writesConcurrently}. An {@link IOException} affects
 * only the snapshot concerned, never the log.
 */
public interface SnapshotStore {
    /**
     * Returns a group's published snapshots in ascending index order. A snapshot may be published
     * at the position of an earlier one, which the store may then replace or keep.
     */
    List<SnapshotId> list(GroupId group) throws IOException;

    /**
     * Writes and publishes a snapshot.
     *
     * @param content writes the sections. If it throws, the exception propagates and nothing is
     *     published
     * @return the ID of the published snapshot
     */
    SnapshotId write(GroupId group, SnapshotMeta meta, Content content) throws IOException;

    /**
     * Appends a chunk of a snapshot from another host. A chunk at offset 0 discards any previous
     * download for the group.
     *
     * @throws IOException if the chunk does not follow the bytes received so far, or cannot be
     *     written
     */
    void receive(GroupId group, SnapshotId id, long offset, Payload bytes) throws IOException;

    /**
     * Verifies the next part of a fully received snapshot, and publishes the snapshot after the
     * last part. Each call should do little work, because other groups' chunks wait for it.
     *
     * @return the metadata once the snapshot is published, or {@code null} if more remains to be
     *     verified
     * @throws dev.lockstep.raft.model.StorageException with {@code SNAPSHOT_CORRUPT} if the file
     *     does not match {@code id}; the download is discarded
     * @throws IOException if the snapshot is incomplete, or cannot be read or published
     */
    @Nullable SnapshotMeta prove(GroupId group, SnapshotId id) throws IOException;

    /** Discards a group's partially received snapshot. */
    void abandon(GroupId group) throws IOException;

    /** Stops a group's download because its replica closes. By default, discards it. */
    default void suspend(GroupId group) throws IOException {
        abandon(group);
    }

    /**
     * Returns the download that an earlier replica or process left, or {@code null} (the default).
     * {@link #receive} accepts a chunk at its offset. Must not block.
     */
    default @Nullable PartialSnapshot interrupted(GroupId group) {
        return null;
    }

    /**
     * Opens a published snapshot. The caller verifies it with {@link SnapshotReader} and closes the
     * stream. It should stay readable if the snapshot is deleted or replaced, or the store is
     * closed, as an open file does, and must not block these. Otherwise a backup that is reading it
     * fails.
     *
     * @throws java.io.FileNotFoundException if the snapshot does not exist
     */
    InputStream open(GroupId group, SnapshotId id) throws IOException;

    /**
     * Reads a chunk of a published snapshot for sending. The caller keeps it, so its array must not
     * be reused.
     *
     * @return up to {@code maxBytes} bytes starting at {@code offset}; empty at the end of the file
     * @throws java.io.FileNotFoundException if the snapshot does not exist
     */
    Payload read(GroupId group, SnapshotId id, long offset, int maxBytes) throws IOException;

    /** Deletes the published snapshots at a position, if there are any. */
    void delete(GroupId group, LogPosition position) throws IOException;

    /** Quarantines a corrupt snapshot: it is no longer listed, but its data is kept. */
    void setAside(GroupId group, LogPosition position) throws IOException;

    /**
     * Stores the state of a replica that has diverged, in place of the group's previous one. It is
     * evidence, not a snapshot: only {@link #openDiverged} may return it. Never called while {@link
     * #write} runs for the group.
     *
     * @param meta has the state's index, and the term and members at the time of the halt
     * @throws UnsupportedOperationException by default
     */
    default void keepDiverged(GroupId group, SnapshotMeta meta, Content content)
            throws IOException {
        throw new UnsupportedOperationException("this store does not keep diverged states");
    }

    /**
     * Opens what {@link #keepDiverged} has stored, or returns {@code null} if there is nothing. A
     * host never calls it.
     */
    default @Nullable InputStream openDiverged(GroupId group) throws IOException {
        return null;
    }

    /**
     * Returns whether a group may write a snapshot by reference, and delete others, while it writes
     * a full snapshot of another position. If not (the default), its log is not compacted during a
     * full snapshot.
     */
    default boolean writesConcurrently() {
        return false;
    }

    /** Returns the free space for snapshots, or {@link Long#MAX_VALUE} (the default) if unknown. */
    default long usableBytes() throws IOException {
        return Long.MAX_VALUE;
    }

    /** The contents of a snapshot that is being written. */
    @FunctionalInterface
    interface Content {
        /** Writes all sections. The store calls {@link SnapshotWriter#finish} afterwards. */
        void writeTo(SnapshotWriter out) throws IOException;

        /**
         * Checks that enough space remains. A store that knows its free space calls this every few
         * megabytes.
         *
         * @throws IOException to end the write
         */
        default void checkSpace(long writtenBytes, long usableBytes) throws IOException {}

        /**
         * Returns whether the snapshot should still be published. Called once its data is durable.
         * If not, {@link SnapshotStore#write} throws an {@link IOException}.
         */
        default boolean isWanted() {
            return true;
        }
    }

    /**
     * Returns the rate limit for writing snapshots, which is 0 for none. The default is empty, for
     * a store that cannot limit the rate. Thread-safe.
     */
    default OptionalLong bytesPerSecond() {
        return OptionalLong.empty();
    }

    /**
     * Changes the rate limit, also for snapshots in progress. Called from any thread, and only if
     * {@link #bytesPerSecond()} is present. Must not block or fail.
     */
    default void bytesPerSecond(long limit) {}

    /**
     * Counts snapshot bytes that were written elsewhere towards the rate limit, and waits for it.
     */
    default void throttle(long bytes) {}
}
