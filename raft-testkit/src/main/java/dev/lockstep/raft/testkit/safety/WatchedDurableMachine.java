package dev.lockstep.raft.testkit.safety;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.PushbackInputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * A {@link WatchedStateMachine} for durable state machines. Each commit stores the index of its
 * last command, to check that a restart resumes with the next one.
 *
 * <p>Unlike a stream, a checkpoint has no place for that index, so it is taken from the commit that
 * follows the restore.
 */
final class WatchedDurableMachine extends WatchedStateMachine {
    private static final long OWN_KEY = Long.MAX_VALUE;

    /** The host's position note, and the offset of the log index in it. */
    private static final long POSITION_KEY = 0;

    private static final int INDEX_OFFSET = 33;

    private final SafetyChecker checker;
    private final GroupRecord record;
    private final NodeId node;
    private boolean restoredCheckpoint;

    WatchedDurableMachine(
            SafetyChecker checker, GroupRecord record, NodeId node, StateMachine machine) {
        super(checker, record, node, machine);
        this.checker = checker;
        this.record = record;
        this.node = node;
    }

    @Override
    public List<Note> open() throws IOException {
        List<Note> notes = new ArrayList<>();
        record.restarted(node);
        for (Note note : super.open()) {
            if (note.key() == OWN_KEY && note.value() != null) {
                record.resumed(node, note.value().asByteBuffer().getLong());
            } else {
                notes.add(note);
            }
        }
        return notes;
    }

    @Override
    public void commit(List<Note> notes) throws IOException {
        if (restoredCheckpoint) {
            restoredCheckpoint = false;
            checker.breachIfAny(record.restoredThrough(node, indexIn(notes)));
        }
        List<Note> all = new ArrayList<>(notes);
        all.add(new Note(OWN_KEY, Payload.of(record.appliedBy(node))));
        super.commit(all);
    }

    private static long indexIn(List<Note> notes) {
        Note position =
                notes.stream().filter(note -> note.key() == POSITION_KEY).findAny().orElseThrow();
        return Objects.requireNonNull(position.value()).from(INDEX_OFFSET).asByteBuffer().getLong();
    }

    @Override
    public void clear() throws IOException {
        record.restarted(node);
        super.clear();
    }

    @Override
    public SnapshotSource snapshot() {
        return delegate() instanceof CheckpointStateMachine
                ? delegate().snapshot()
                : super.snapshot();
    }

    /**
     * Restores either kind of snapshot. A packed checkpoint is a single 0 or starts with 1, and an
     * index starts with 0.
     */
    @Override
    public void restore(DataInputStream in) throws IOException {
        byte[] start = in.readNBytes(Long.BYTES);
        PushbackInputStream whole = new PushbackInputStream(in, Long.BYTES);
        whole.unread(start);
        if (start.length == Long.BYTES && start[0] == 0) {
            super.restore(new DataInputStream(whole));
        } else {
            delegate().restore(new DataInputStream(whole));
            restoredCheckpoint = true;
        }
    }

    @Override
    public void checkpoint(Path target) throws IOException {
        super.checkpoint(target); // has no place for the index
    }

    @Override
    public void restoreCheckpoint(Path source) throws IOException {
        super.restoreCheckpoint(source);
        restoredCheckpoint = true;
    }
}
