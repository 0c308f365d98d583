package dev.lockstep.raft.runtime.checkpoint;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.PrivateFiles;
import dev.lockstep.raft.spi.SnapshotStore;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot store of one replica of a {@link CheckpointStateMachine}. A full snapshot is a
 * checkpoint, plus a snapshot by reference in the host's store. Readers see an ordinary packed
 * snapshot that is never written, so backups and hosts of any release can use it. A receiver that
 * knows its manifest unpacks it on arrival.
 */
public final class CheckpointStore implements SnapshotStore {
    private final SnapshotStore store;
    private final CheckpointStateMachine machine;
    private final Checkpoints checkpoints;
    private final CheckpointReceiver receiver;
    private final @Nullable PartialSnapshot interrupted;
    private final boolean hadFiles;

    /** Reads the state machine's checkpoint directory, and changes nothing. */
    public CheckpointStore(GroupId group, SnapshotStore store, CheckpointStateMachine machine)
            throws IOException {
        this.store = store;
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

    /** Returns whether an earlier replica left anything in the directory. */
    public boolean hadFiles() {
        return hadFiles;
    }

    public CheckpointReceiver receiver() {
        return receiver;
    }

    /** Returns the metadata of the checkpoints, oldest first. Does not block. */
    public List<SnapshotMeta> published() {
        return checkpoints.all().stream().map(one -> one.meta).toList();
    }

    public boolean has(LogPosition position) {
        return checkpoints.at(position) != null;
    }

    /** Takes a checkpoint. Called on the apply thread. */
    public CapturedCheckpoint capture() throws IOException {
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

    /**
     * Publishes a checkpoint of a store that has been synced since.
     *
     * @param sessions writes the snapshot without its application state
     */
    public SnapshotId write(
            GroupId group, SnapshotMeta meta, Content sessions, CapturedCheckpoint captured)
            throws IOException {
        Layout layout = captured.describe(group, meta, sessions);
        checkpoints.publish(layout, meta, sessions::isWanted);
        return layout.id;
    }

    @Override
    public SnapshotId write(GroupId group, SnapshotMeta meta, Content content) throws IOException {
        return checkpoints.write(meta, content);
    }

    /**
     * Restores the state machine from an open snapshot.
     *
     * @param state the snapshot's application state, which is read only to verify it
     */
    public void restore(SnapshotId id, InputStream state) throws IOException {
        Checkpoints.Published found = find(id);
        if (found == null) { // replaced since it was opened
            machine.restore(new DataInputStream(state));
            return;
        }
        if (!found.isVerified) {
            state.transferTo(OutputStream.nullOutputStream());
        }
        machine.restoreCheckpoint(found.layout.files());
    }

    /**
     * A checkpoint that nothing reads.
     *
     * @param rest the snapshot that remains without it
     * @param files deletes it when closed
     */
    public record Unused(SnapshotMeta rest, Closeable files) {}

    /** Returns the checkpoints that have not been opened since the last call. Does not block. */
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
    public List<SnapshotId> list(GroupId group) throws IOException {
        List<SnapshotId> all = new ArrayList<>();
        for (SnapshotId id : store.list(group)) {
            Checkpoints.Published found = checkpoints.at(id.position());
            all.add(found == null ? id : found.layout.id);
        }
        return all;
    }

    @Override
    public InputStream open(GroupId group, SnapshotId id) throws IOException {
        Checkpoints.Published found = find(id);
        return found == null ? store.open(group, id) : found.open(0);
    }

    /**
     * Opens a snapshot for its sessions, so that a corrupt checkpoint cannot stop an intact store.
     */
    public InputStream openSessions(GroupId group, SnapshotId id) throws IOException {
        return store.open(
                group, Objects.requireNonNullElse(checkpoints.referenceAt(id.position()), id));
    }

    @Override
    public Payload read(GroupId group, SnapshotId id, long offset, int maxBytes)
            throws IOException {
        Checkpoints.Published found = find(id);
        if (found == null) {
            return store.read(group, id, offset, maxBytes);
        }
        try (InputStream in = found.open(offset)) {
            byte[] bytes = new byte[(int) Math.max(0, Math.min(maxBytes, id.bytes() - offset))];
            return Payload.wrap(bytes, 0, in.readNBytes(bytes, 0, bytes.length));
        }
    }

    /** Accepts a chunk, which {@link CheckpointReceiver#advance} then stores. */
    @Override
    public void receive(GroupId group, SnapshotId id, long offset, Payload bytes)
            throws IOException {
        receiver.receive(id, offset, bytes);
    }

    @Override
    public @Nullable SnapshotMeta prove(GroupId group, SnapshotId id) throws IOException {
        return receiver.prove(id);
    }

    @Override
    public boolean writesConcurrently() {
        return true;
    }

    @Override
    public long usableBytes() throws IOException {
        return store.usableBytes();
    }

    @Override
    public void abandon(GroupId group) throws IOException {
        receiver.abandon();
    }

    @Override
    public void suspend(GroupId group) throws IOException {
        receiver.suspend();
        store.suspend(group);
    }

    @Override
    public @Nullable PartialSnapshot interrupted(GroupId group) {
        return interrupted != null ? interrupted : store.interrupted(group);
    }

    @Override
    public void delete(GroupId group, LogPosition position) throws IOException {
        store.delete(group, position);
        checkpoints.remove(checkpoints.at(position));
    }

    @Override
    public void setAside(GroupId group, LogPosition position) throws IOException {
        store.setAside(group, position);
        checkpoints.remove(checkpoints.at(position));
    }
}
