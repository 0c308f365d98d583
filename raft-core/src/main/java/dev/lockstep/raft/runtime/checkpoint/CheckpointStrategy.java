package dev.lockstep.raft.runtime.checkpoint;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.plugin.StoreReads;
import dev.lockstep.raft.runtime.strategy.ExpiringFiles;
import dev.lockstep.raft.runtime.strategy.Receipt;
import dev.lockstep.raft.runtime.strategy.StreamStrategy;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.PrivateFiles;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots of one replica of a {@link CheckpointStateMachine}. A full snapshot is a
 * checkpoint, plus a snapshot by reference in the host's store. Readers see an ordinary packed
 * snapshot that is never written, so backups and hosts of any release can use it. A receiver that
 * knows its manifest unpacks it on arrival.
 */
public final class CheckpointStrategy extends StreamStrategy implements ExpiringFiles {
    private final CheckpointStateMachine machine;
    private final Checkpoints checkpoints;
    private final CheckpointReceiver receiver;
    private final @Nullable PartialSnapshot interrupted;
    private final boolean hadFiles;
    private volatile Executor background = Runnable::run;

    /** Reads the state machine's checkpoint directory, and changes nothing. */
    public CheckpointStrategy(GroupId group, SnapshotStore store, CheckpointStateMachine machine)
            throws IOException {
        super(group, store, machine);
        this.machine = machine;
        Path root =
                Directories.resolve(
                        Objects.requireNonNull(
                                machine.checkpointDirectory(),
                                "checkpointDirectory() returned null"));
        checkpoints = new Checkpoints(group, store, root);
        checkpoints.load();
        receiver = new CheckpointReceiver(group, store, checkpoints);
        interrupted = receiver.recover();
        hadFiles = Files.exists(root) && !Directories.isEmpty(root);
    }

    /** Deletes what crashes have left, once the store is known to belong to this replica. */
    public void deleteLeftovers() throws IOException {
        checkpoints.deleteLeftovers();
    }

    @Override
    public ExpiringFiles expiringFiles() {
        return this;
    }

    @Override
    public boolean hadFiles() {
        return hadFiles;
    }

    @Override
    public void deleteAbandonedDownloads() throws IOException {
        receiver.deleteUnused();
    }

    @Override
    public List<SnapshotMeta> published() {
        return checkpoints.all().stream().map(one -> one.meta).toList();
    }

    /** Returns whether the snapshot at a position has a checkpoint. */
    public boolean has(LogPosition position) {
        return checkpoints.at(position) != null;
    }

    @Override
    public SnapshotSource capture() throws IOException {
        FileTrees.create(checkpoints.root);
        Path directory = PrivateFiles.createDirectory(checkpoints.newName(Checkpoints.CAPTURED));
        try {
            Path target = directory.resolve(Layout.FILES);
            machine.checkpoint(target);
            if (!Files.isDirectory(target, LinkOption.NOFOLLOW_LINKS)) {
                throw new IOException(
                        "the state machine's checkpoint() did not create the directory " + target);
            }
            return new CapturedCheckpoint(directory, machine);
        } catch (IOException | RuntimeException | Error e) {
            FileTrees.delete(directory);
            throw e;
        }
    }

    @Override
    public boolean flushesToCapture() {
        return true;
    }

    @Override
    public boolean needsSyncToWrite(SnapshotMeta meta) {
        return true;
    }

    /** Returns 0, because a checkpoint shares its files with the store. */
    @Override
    public long copyBytes(long stateBytes) {
        return 0;
    }

    @Override
    public SnapshotId write(SnapshotMeta meta, @Nullable SnapshotSource captured, Contents contents)
            throws IOException {
        if (!(captured instanceof CapturedCheckpoint files)) {
            return checkpoints.write(meta, contents.whole());
        }
        SnapshotStore.Content sessions = contents.sessions(files::readBytes);
        Layout layout = files.describe(group, meta, sessions);
        checkpoints.publish(layout, meta, sessions::isWanted);
        return layout.id;
    }

    /** Links a checkpoint's files, and reads the stream only if they are not verified yet. */
    @Override
    public boolean restore(SnapshotId id, InputStream state) throws IOException {
        Checkpoints.Published found = find(id);
        if (found == null) { // packed, or replaced since it was opened
            return super.restore(id, state);
        }
        if (!found.isVerified) {
            state.transferTo(OutputStream.nullOutputStream());
        }
        machine.restoreCheckpoint(found.layout.files());
        return false;
    }

    @Override
    public List<Unused> unused() {
        List<Unused> unused = new ArrayList<>();
        for (Checkpoints.Published one : checkpoints.all()) {
            if (!one.used.getAndSet(false)) {
                unused.add(
                        new Unused(
                                Checkpoints.byReference(one.meta), () -> checkpoints.remove(one)));
            }
        }
        return unused;
    }

    private Checkpoints.@Nullable Published find(SnapshotId id) {
        Checkpoints.Published found = checkpoints.at(id.position());
        return found != null && found.layout.id.equals(id) ? found : null;
    }

    @Override
    public List<SnapshotId> list() throws IOException {
        List<SnapshotId> all = new ArrayList<>();
        for (SnapshotId id : StoreReads.snapshots(store, group)) {
            Checkpoints.Published found = checkpoints.at(id.position());
            all.add(found == null ? id : found.layout.id);
        }
        return all;
    }

    @Override
    public InputStream open(SnapshotId id) throws IOException {
        Checkpoints.Published found = find(id);
        return found == null ? store.open(group, id) : found.open(0);
    }

    /** Opens only the reference, so that a corrupt checkpoint cannot stop an intact store. */
    @Override
    public InputStream openSessions(SnapshotId id) throws IOException {
        return store.open(
                group, Objects.requireNonNullElse(checkpoints.referenceAt(id.position()), id));
    }

    @Override
    public Payload read(SnapshotId id, long offset, int maxBytes) throws IOException {
        Checkpoints.Published found = find(id);
        if (found == null) {
            return store.read(group, id, offset, maxBytes);
        }
        try (InputStream in = found.open(offset)) {
            byte[] bytes = new byte[(int) Math.max(0, Math.min(maxBytes, id.bytes() - offset))];
            return Payload.wrap(bytes, 0, in.readNBytes(bytes, 0, bytes.length));
        }
    }

    @Override
    public void syncDownloadsOn(Executor loop) {
        background =
                sync -> {
                    try {
                        loop.execute(sync);
                    } catch (RejectedExecutionException e) {
                        sync.run(); // the host is closing, and the download must stay resumable
                    }
                };
    }

    /**
     * Receives a chunk. A checkpoint goes to another directory, and its receiver checks the space
     * there.
     */
    @Override
    public Receipt receive(SnapshotId id, long offset, Payload bytes) throws IOException {
        receiver.receive(id, offset, bytes);
        return receiver.needsLocalFiles() ? new Receipt.NeedsLocalState(this::reuse) : unpack();
    }

    private Receipt reuse(@Nullable SnapshotSource local) throws IOException {
        receiver.reuse((CapturedCheckpoint) local);
        return unpack();
    }

    private Receipt unpack() throws IOException {
        long next = receiver.advance(background);
        return next < 0 ? new Receipt.Unfinished(this::unpack) : new Receipt.Stored(next);
    }

    @Override
    public void discardFailedDownload() throws IOException {
        abandon();
    }

    @Override
    public @Nullable SnapshotMeta prove(SnapshotId id) throws IOException {
        return receiver.prove(id);
    }

    @Override
    public boolean writesConcurrently() {
        return true;
    }

    @Override
    public void abandon() throws IOException {
        receiver.abandon();
    }

    @Override
    public void suspend() throws IOException {
        receiver.suspend();
        store.suspend(group);
    }

    @Override
    public @Nullable PartialSnapshot interrupted() {
        return interrupted != null ? interrupted : store.interrupted(group);
    }

    @Override
    public SnapshotMeta asStored(SnapshotMeta recovered) {
        return has(recovered.position()) ? recovered.ofTheLog() : recovered;
    }

    @Override
    public boolean keepsOlder(SnapshotId id, Consumer<SnapshotMeta> found) {
        return has(id.position()) || super.keepsOlder(id, found);
    }

    /**
     * Returns true for a checkpoint: a power loss can bring back its reference, which then relies
     * on the store.
     */
    @Override
    public boolean needsSyncToDelete(LogPosition position) {
        return has(position);
    }

    @Override
    public void delete(LogPosition position) throws IOException {
        store.delete(group, position);
        checkpoints.remove(checkpoints.at(position));
    }

    @Override
    public void setAside(LogPosition position) throws IOException {
        store.setAside(group, position);
        checkpoints.remove(checkpoints.at(position));
    }
}
