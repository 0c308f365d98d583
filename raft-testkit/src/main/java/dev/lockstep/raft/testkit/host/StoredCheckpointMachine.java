package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;

/** A {@link StoredMachine} whose full snapshots are checkpoints, in real files. */
final class StoredCheckpointMachine extends StoredMachine implements CheckpointStateMachine {
    private static final String STATE = "state";

    private final CheckpointFiles files;
    private final NodeId node;

    StoredCheckpointMachine(
            Supplier<StateMachine> application,
            SimulatedStore store,
            CheckpointFiles files,
            NodeId node) {
        super(application, store);
        this.files = files;
        this.node = node;
    }

    @Override
    public Path checkpointDirectory() {
        return files.directoryOf(node);
    }

    @Override
    public void checkpoint(Path target) throws IOException {
        files.addSharedFiles(Files.createDirectory(target));
        SnapshotSource state = super.snapshot();
        try (DataOutputStream out =
                new DataOutputStream(
                        new BufferedOutputStream(Files.newOutputStream(target.resolve(STATE))))) {
            state.writeTo(out);
        } finally {
            state.close();
        }
    }

    @Override
    public void restoreCheckpoint(Path source) throws IOException {
        files.installed(source);
        try (DataInputStream in =
                new DataInputStream(
                        new BufferedInputStream(Files.newInputStream(source.resolve(STATE))))) {
            super.restore(in);
        }
    }

    @Override
    public SnapshotSource snapshot() {
        return CheckpointStateMachine.super.snapshot();
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        CheckpointStateMachine.super.restore(in);
    }
}
