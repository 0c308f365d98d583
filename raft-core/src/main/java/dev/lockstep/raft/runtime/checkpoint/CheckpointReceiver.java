package dev.lockstep.raft.runtime.checkpoint;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.files.BusyFiles;
import dev.lockstep.raft.runtime.files.CopySpace;
import dev.lockstep.raft.runtime.files.ProgressRecord;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.spi.SnapshotStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Receives the snapshots of a checkpoint state machine. One with a manifest is unpacked into {@code
 * download}, and any other goes to the host's store. {@code spare} holds files that the next
 * download may reuse: those of an abandoned download, and briefly a checkpoint of the local store.
 * Confined to the receive loop.
 */
final class CheckpointReceiver {
    static final String DOWNLOAD = "download";
    static final String SPARE = "spare";

    private final GroupId group;
    private final SnapshotStore packed;
    private final Checkpoints checkpoints;
    private final Path directory;
    private final Path spare;

    /** The first bytes, until they show whether a manifest follows. */
    private @Nullable ByteArrayOutputStream beginning;

    private @Nullable CheckpointDownload download;

    /** The bytes that have arrived and are not written yet. */
    private ByteBuffer chunk = ByteBuffer.allocate(0);

    private boolean needsLocalFiles;
    private boolean fits;

    /**
     * Whether the download did not fit. It is kept for the retry, which then matches no files
     * again.
     */
    private boolean refused;

    private @Nullable FileMatcher matcher;
    private @Nullable InputStream readBack;
    private @Nullable SnapshotReader verifier;
    private long received;

    CheckpointReceiver(GroupId group, SnapshotStore packed, Checkpoints checkpoints) {
        this.group = group;
        this.packed = packed;
        this.checkpoints = checkpoints;
        this.directory = checkpoints.root.resolve(DOWNLOAD);
        this.spare = checkpoints.root.resolve(SPARE);
    }

    /** Adopts the download of an earlier replica, if it can resume. */
    @Nullable PartialSnapshot recover() {
        try {
            PartialSnapshot partial = Checkpoints.readRecord(directory);
            if (partial != null) {
                download =
                        new CheckpointDownload(
                                new Layout(directory, partial.id()), partial.storedBytes());
            }
            return partial;
        } catch (IOException e) {
            return null; // the next download reuses its intact files
        }
    }

    void receive(SnapshotId id, long offset, Payload bytes) throws IOException {
        received = offset + bytes.size();
        if (offset == 0 && (download == null || !download.id.equals(id))) {
            abandon();
            beginning = new ByteArrayOutputStream();
        }
        if (beginning != null) {
            beginning.write(bytes.toByteArray());
            begin(id, beginning.toByteArray());
        } else if (download == null) {
            packed.receive(group, id, offset, bytes);
        } else if (!download.id.equals(id) || offset > download.storedBytes()) {
            throw new IOException("unexpected chunk at offset " + offset + " of snapshot " + id);
        } else {
            accept(
                    download,
                    bytes.from((int) Math.min(bytes.size(), download.storedBytes() - offset))
                            .asByteBuffer());
        }
    }

    private void begin(SnapshotId id, byte[] first) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(first);
        int headerBytes =
                bytes.limit() < Frames.HEADER_SIZE_AT + Integer.BYTES
                        ? bytes.limit()
                        : bytes.getInt(Frames.HEADER_SIZE_AT);
        boolean isValid =
                headerBytes > 0 && headerBytes < Math.min(id.bytes(), Frames.MAX_HEADER_BYTES);
        if (isValid && headerBytes >= bytes.limit()) {
            return;
        }
        beginning = null;
        if (!isValid || bytes.get(headerBytes) != Frames.MANIFEST) {
            deleteUnused();
            CopySpace.check(id.bytes(), 0, packed.usableBytes());
            packed.receive(group, id, 0, Payload.wrap(first));
            return;
        }
        if (Files.exists(directory.resolve(Layout.FILES))) {
            keepAsSpare(directory.resolve(Layout.FILES));
        }
        FileTrees.delete(directory);
        FileTrees.create(directory.resolve(Layout.FILES));
        download = new CheckpointDownload(directory, id, headerBytes);
        accept(download, bytes);
    }

    private void accept(CheckpointDownload current, ByteBuffer bytes) throws IOException {
        chunk = bytes;
        packed.throttle(bytes.remaining());
        if (current.layout() == null) {
            current.writeHead(chunk);
            needsLocalFiles = current.layout() != null;
        }
    }

    private void keepAsSpare(Path files) throws IOException {
        FileTrees.create(spare);
        BusyFiles.rename(files, Files.createTempDirectory(spare, "").resolve(Layout.FILES));
    }

    /**
     * Returns whether the last chunk completed the manifest, so that {@link #reuse} must follow.
     */
    boolean needsLocalFiles() {
        return needsLocalFiles;
    }

    /**
     * Starts looking for the manifest's files among the spare ones and those of a local checkpoint.
     */
    void reuse(@Nullable CapturedCheckpoint local) throws IOException {
        needsLocalFiles = false;
        if (local != null) {
            keepAsSpare(local.directory);
        }
        Layout layout = download == null ? null : download.layout();
        matcher = layout == null ? null : new FileMatcher(layout, spare);
    }

    /**
     * Works on the last chunk. Returns the next offset to fetch, or -1 if it must be called again.
     */
    long advance(Executor background) throws IOException {
        Layout layout = download == null ? null : download.layout();
        if (download == null || layout == null) {
            return received;
        }
        if (matcher != null) {
            if (matcher.step()) {
                return -1;
            }
            matcher = null;
            FileTrees.sync(directory);
            FileTrees.delete(spare);
        }
        long from = download.storedBytes();
        if (!fits) {
            checkSpace(layout, from);
        }
        download.writeFiles(layout, chunk, background);
        chunk = ByteBuffer.allocate(0);
        fits = !ProgressRecord.isDue(layout.id, from, download.storedBytes());
        return download.storedBytes();
    }

    private void checkSpace(Layout layout, long from) throws IOException {
        long missing = 0;
        for (Layout.Extent extent : layout.extents()) {
            if (extent.end() > from && !Files.exists(extent.path())) {
                missing += extent.end() - Math.max(from, extent.start());
            }
        }
        long bytes = layout.id.bytes();
        refused = true;
        CopySpace.check(bytes, bytes - missing, Files.getFileStore(directory).getUsableSpace());
        refused = false;
    }

    @Nullable SnapshotMeta prove(SnapshotId id) throws IOException {
        if (download == null) {
            return packed.prove(group, id);
        }
        Layout layout = download.layout();
        if (layout == null) {
            throw Frames.corrupt(directory, "it has a manifest but no files");
        }
        if (verifier == null) {
            readBack = new PackedStream(layout, 0, () -> {});
            verifier = new SnapshotReader(readBack, directory.toString());
        }
        if (!verifier.readOn(CheckpointDownload.STEP_BYTES)) {
            return null;
        }
        SnapshotMeta meta = verifier.finishAs(group, id);
        suspend();
        checkpoints.publish(layout, meta, () -> true);
        return meta;
    }

    /** Ends the download. Its complete files stay until the next one or {@link #deleteUnused}. */
    void abandon() throws IOException {
        suspend();
        BusyFiles.deleteIfExists(directory.resolve(Layout.RECORD));
        packed.abandon(group);
    }

    void suspend() throws IOException {
        if (download != null) {
            download.end();
        }
        beginning = null;
        download = null;
        matcher = null;
        verifier = null;
        needsLocalFiles = false;
        fits = false;
        refused = false;
        chunk = ByteBuffer.allocate(0);
        if (readBack != null) {
            readBack.close();
            readBack = null;
        }
    }

    /** Deletes the files of abandoned downloads. */
    void deleteUnused() throws IOException {
        if (refused) {
            abandon();
        }
        if (download == null) {
            FileTrees.delete(directory);
            FileTrees.delete(spare);
        }
    }
}
