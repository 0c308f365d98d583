package dev.lockstep.raft.runtime.checkpoint;

import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.runtime.files.BusyFiles;
import dev.lockstep.raft.runtime.files.ProgressRecord;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Unpacks a snapshot into a checkpoint while it arrives, and skips the files that are in place. A
 * file gets its name only when it is complete, so a link to a file of the store is never written.
 */
final class CheckpointDownload {
    /** The work between two chunks of other groups, as for packed snapshots. */
    static final int STEP_BYTES = 256 << 10;

    /** As for packed snapshots, so that the log's syncs never wait for a whole file. */
    private static final int SYNCED_BYTES = 4 << 20;

    final SnapshotId id;
    private final Path directory;

    /** Null until the head is complete. */
    private @Nullable Layout layout;

    private long stored;

    /** The offset of the first frame that is not known to belong to the head. */
    private long frameAt;

    private long unsynced;

    /** Ends before the next sync starts, and so before a file is named or progress is recorded. */
    private @Nullable BackgroundSync syncing;

    /** Starts a download in an empty directory. */
    CheckpointDownload(Path directory, SnapshotId id, int headerBytes) {
        this.directory = directory;
        this.id = id;
        this.frameAt = headerBytes;
    }

    /** Resumes a download. */
    CheckpointDownload(Layout layout, long stored) {
        this(layout.directory, layout.id, 0);
        this.layout = layout;
        this.stored = stored;
    }

    @Nullable Layout layout() {
        return layout;
    }

    long storedBytes() {
        return stored;
    }

    /**
     * Consumes the part of a chunk that belongs to the head. The chunk starts at {@link
     * #storedBytes}.
     */
    void writeHead(ByteBuffer chunk) throws IOException {
        Path head = directory.resolve(Layout.HEAD);
        FileTrees.write(head, stored, chunk.duplicate());
        long end = stored + chunk.remaining();
        try (FileChannel file =
                FileChannel.open(head, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            while (frameAt < end) {
                ByteBuffer start =
                        ByteBuffer.allocate((int) Math.min(Frames.DATA_AT, end - frameAt));
                FileTrees.readFully(file, frameAt, start);
                if (start.get(0) == Frames.APPLICATION) {
                    file.truncate(frameAt).force(true);
                    layout = new Layout(directory, id);
                    end = frameAt;
                } else if (start.limit() < Frames.DATA_AT) {
                    break;
                } else if (start.getInt(1) < 1 || start.getInt(1) > Frames.DATA_BYTES) {
                    throw Frames.corrupt(head, "invalid frame length at offset " + frameAt);
                } else {
                    frameAt += start.getInt(1) + Frames.OVERHEAD_BYTES;
                }
            }
        }
        chunk.position(chunk.position() + (int) (end - stored));
        stored = end;
    }

    /**
     * Stores a chunk that starts at {@link #storedBytes}, and advances to the next missing byte.
     *
     * @param background may run the syncs that only limit the unsynced bytes
     */
    void writeFiles(Layout files, ByteBuffer chunk, Executor background) throws IOException {
        long from = stored;
        long end = from + chunk.remaining();
        Path unfinished = null;
        while (stored < files.tailAt) {
            Layout.Extent extent = files.at(stored);
            if (!Files.exists(extent.path())) {
                if (stored >= end) {
                    break;
                }
                Path part = directory.resolve("part-" + extent.start());
                writePart(extent, part, chunk.slice(), from);
                if (end < extent.end()) {
                    unfinished = part;
                    break;
                }
                sync(part);
                FileTrees.create(Objects.requireNonNull(extent.path().getParent()));
                BusyFiles.rename(part, extent.path());
                Directories.sync(Objects.requireNonNull(extent.path().getParent()));
            }
            stored = extent.end();
        }
        stored = Math.max(stored, end);
        boolean isDue = ProgressRecord.isDue(id, from, stored);
        if (unfinished != null && isDue) {
            sync(unfinished);
        } else if (unfinished != null && unsynced >= SYNCED_BYTES) {
            awaitSync();
            syncing = new BackgroundSync(unfinished);
            unsynced = 0;
            background.execute(syncing);
        }
        if (isDue) {
            files.record(stored);
        }
    }

    /** Ends the download, so that its last sync cannot consume an error of the next download. */
    void end() {
        try {
            awaitSync();
        } catch (IOException e) {
            // These bytes are not recorded, so they are fetched again.
        }
    }

    private void awaitSync() throws IOException {
        if (syncing != null) {
            syncing.await();
            syncing = null;
        }
    }

    private void sync(Path part) throws IOException {
        awaitSync();
        FileTrees.syncFile(part);
        unsynced = 0;
    }

    /** Writes a file's contents in a chunk, without their framing. */
    private void writePart(Layout.Extent extent, Path part, ByteBuffer chunk, long chunkAt)
            throws IOException {
        long end = Math.min(chunkAt + chunk.limit(), extent.dataEnd() - Integer.BYTES);
        try (FileChannel file =
                PrivateFiles.open(part, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (long frame = Math.max(0, stored - extent.dataAt()) / Frames.FULL_BYTES;
                    extent.dataAt() + frame * Frames.FULL_BYTES < end;
                    frame++) {
                long dataAt = extent.dataAt() + frame * Frames.FULL_BYTES + Frames.DATA_AT;
                long to = Math.min(end, dataAt + Frames.DATA_BYTES);
                for (long at = Math.max(stored, dataAt); at < to; ) {
                    int written =
                            file.write(
                                    chunk.slice((int) (at - chunkAt), (int) (to - at)),
                                    frame * Frames.DATA_BYTES + at - dataAt);
                    at += written;
                    unsynced += written;
                }
            }
        }
    }
}
